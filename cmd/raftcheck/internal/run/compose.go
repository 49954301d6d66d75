package run

import (
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// ComposeNotes says how the cluster of a run differs from the cluster that Compose would start.
func (s *Spec) ComposeNotes() (notes []string) {
	if d := deploy.Of(s.System); d != nil {
		secrets := newSecretFilter(s.secretOptions()...) // compose.env may put them into names
		for _, note := range d.Notes {
			notes = append(notes, "Compose: "+report.Printable(secrets.Text(note)))
		}
	}
	return notes
}
