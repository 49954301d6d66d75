package runreport

import (
	"encoding/json"
	"io/fs"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/report/render"
)

// readPhases returns how long the phases of a run took, or nil if dir has no readable timing file.
func readPhases(dir fs.FS) []timing.Phase {
	if dir == nil {
		return nil
	}
	var saved timing.Saved
	raw, err := fs.ReadFile(dir, timing.File)
	if err != nil || json.Unmarshal(raw, &saved) != nil {
		return nil
	}
	return saved.Phases
}

func (t *textWriter) phases(phases []timing.Phase) {
	if len(phases) == 0 {
		return
	}
	var all []string
	var total time.Duration
	for _, p := range phases {
		all = append(all, p.Name+" "+render.Duration(p.Took))
		total += p.Took
	}
	t.line("")
	t.paragraph("  ", "phases, "+render.Duration(total)+" in total: "+strings.Join(all, ", "))
}
