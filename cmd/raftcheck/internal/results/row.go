package results

import (
	"errors"
	"path/filepath"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// FillRow writes the result of a run into its row of a page in the directory out.
func FillRow(row *report.SuiteRun, res run.Result, out string) {
	row.Took, row.Dir, row.Outcome = res.Took, res.Dir, res.Outcome()
	if res.Report != nil {
		row.Tell(res.Report)
		row.Link = RelativeLink(out, res.Dir)
	}
	// A report does not know that it could not be saved.
	if res.Failure != nil && (res.Report == nil || res.Report.Failure == "" &&
		row.Outcome == report.RunFailed) {
		row.Link = ""
		why := []string{res.Failure.Error()}
		if advice := hint.Of(res.Failure); advice != "" {
			why = append(why, "hint: "+advice)
		}
		row.Fail(why...)
	}
}

// RelativeLink returns the link to path from a page in dir, or "" if there can be none.
func RelativeLink(dir, path string) string {
	from, noDir := filepath.Abs(dir)
	to, noPath := filepath.Abs(path)
	link, err := filepath.Rel(from, to)
	if errors.Join(noDir, noPath, err) != nil {
		return "" // a page works without it
	}
	return filepath.ToSlash(link)
}
