package webserver

import (
	"io/fs"
	"path"

	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// releaseGateFile marks a directory with the results of a release gate: a comparison of an old and
// a new build by "raftcheck compare".
const releaseGateFile = "compare.json"

// releaseGateRow holds the fields of a [releaseGateFile] that the list shows. Decision and Reason
// are empty in the results of earlier releases, which also have no HTML page.
type releaseGateRow struct {
	Name     string `json:"-"`
	Old      string `json:"old"`
	New      string `json:"new"`
	Verdict  string `json:"verdict"`
	Decision string `json:"decision"`
	Reason   string `json:"reason"`
}

// Outcome maps the verdict to the outcome of a run, which determines its colour in the list.
func (g releaseGateRow) Outcome() failure.Outcome {
	switch g.Verdict {
	case "no worse":
		return failure.Valid
	case "worse":
		return failure.Invalid
	}
	return failure.Unknown
}

// readReleaseGates returns the comparisons in the runs directory.
func (s Site) readReleaseGates() (all []releaseGateRow) {
	paths, _ := fs.Glob(s.Store, "*/"+releaseGateFile) // the pattern is valid
	for _, name := range paths {
		text, err := fs.ReadFile(s.Store, name)
		if err != nil {
			continue // the file was removed
		}
		g := releaseGateRow{Name: path.Dir(name)}
		if err := fileformat.Decode(text, &g); err != nil {
			s.Log.Warn("serve", "path", name, "error", err)
			continue
		}
		all = append(all, g)
	}
	return all
}
