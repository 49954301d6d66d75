package run

import (
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/report/render"
)

// ComposeNotes says how the cluster of a run differs from the cluster that Compose would start.
func (s *Spec) ComposeNotes() (notes []string) {
	if d := deploy.Of(s.System); d != nil {
		secrets := newSecretFilter(s.secretOptions()...) // compose.env may put them into names
		for _, note := range d.Notes {
			notes = append(notes, "Compose: "+render.Printable(secrets.Text(note)))
		}
	}
	return notes
}

// differences says how a node's environment differs from that of "docker run", or returns "".
// TestContainersAreAsComposeStartsThem shows that there are no other differences on Docker.
func differences(r rights.Set, usesImages bool) string {
	switch {
	case usesImages && r.RealTime:
		return "the store is not process 1, and reverse lookups return the run's own container names"
	case usesImages:
		return "the store is not process 1, and finds names only in /etc/hosts"
	case r.HostPrograms:
		return "the store has no privileges, and can write only to node.data, /tmp and " +
			"/dev/shm; if it writes to its working directory, set node.workdir to node.data"
	}
	return ""
}

// announceDifferences tells the author of a system file what the nodes see that they would not see
// under Docker or Compose.
func (s *Spec) announceDifferences(n narrator, usesImages bool) {
	notes := s.ComposeNotes()
	if text := differences(s.Rights(), usesImages); text != "" && s.Capabilities.Described {
		notes = append(notes, "unlike under docker run, "+text)
	}
	for _, note := range notes {
		n.say("%s", note)
		n.log.Debug(note)
	}
}
