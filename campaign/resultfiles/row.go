package resultfiles

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// FillRow writes the result of a run into the row of that run, applies the known issues, and
// returns what the run has shown. out is the directory of the page that shows the row. Call it once
// for each run, since the known issues count their runs.
func FillRow(
	row *night.Run, res run.Result, out string, issues knownissue.Issues,
) failure.Run {
	row.Took, row.Dir, row.Outcome = res.Took, res.Dir, res.Outcome()
	row.Cut = res.Cut
	if res.Report != nil {
		suitereport.Tell(row, res.Report)
		row.Link = RelativeLink(out, res.Dir)
	}
	// If the report could not be saved, only res has the failure.
	notInReport := res.Report == nil || res.Report.Failure == "" && row.Outcome == failure.Failed
	if res.Failure != nil && notInReport {
		row.Link = ""
		why := []string{res.Failure.Error()}
		if advice := exit.HintOf(res.Failure); advice != "" {
			why = append(why, "hint: "+advice)
		}
		row.Fail(why...)
	}
	if res.Report != nil {
		cfg := res.Settings() // a replay has the names from the suite that made the saved run
		issues.ApplyAs(cmp.Or(row.System, cfg.SuiteSystem), cmp.Or(cfg.SuiteWorkload, row.Workload), row,
			res.Report)
	}
	evidence := res.Evidence()
	evidence.Outcome, evidence.Problems = row.Outcome, failure.SortProblems(slices.Clone(row.Problems))
	return evidence
}

// RelativeLink returns the link to path from a page in dir, or "" if there is no relative path.
func RelativeLink(dir, path string) string {
	from, dirErr := filepath.Abs(dir)
	to, pathErr := filepath.Abs(path)
	link, err := filepath.Rel(from, to)
	if errors.Join(dirErr, pathErr, err) != nil {
		return "" // the page works without the link
	}
	return filepath.ToSlash(link)
}
