package webserver

import (
	"encoding/json"
	"io/fs"
	"path"

	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// gateFile is the file that marks the folder with the results of raftcheck compare.
const gateFile = "compare.json"

// siteGate is what the list shows of a [gateFile]. Earlier releases wrote no decision, no reason
// and no page.
type siteGate struct {
	Name     string `json:"-"`
	Old      string `json:"old"`
	New      string `json:"new"`
	Verdict  string `json:"verdict"`
	Decision string `json:"decision"`
	Reason   string `json:"reason"`
}

// Outcome returns the outcome whose colour the verdict has.
func (g siteGate) Outcome() failure.Outcome {
	switch g.Verdict {
	case "no worse":
		return failure.Valid
	case "worse":
		return failure.Invalid
	}
	return failure.Unknown
}

// gates returns the comparisons in the runs directory.
func (s Site) gates() (all []siteGate) {
	paths, _ := fs.Glob(s.Store, "*/"+gateFile) // the pattern is valid
	for _, name := range paths {
		text, err := fs.ReadFile(s.Store, name)
		if err != nil {
			continue // the file was removed
		}
		g := siteGate{Name: path.Dir(name)}
		if err := json.Unmarshal(text, &g); err != nil {
			s.Log.Warn("serve", "path", name, "error", err)
			continue
		}
		all = append(all, g)
	}
	return all
}
