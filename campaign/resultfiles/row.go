package resultfiles

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// FillRow writes the result of a run into the row of that run. out is the directory of the page
// that shows the row. issues are those of the run's request. Call it once for each run, since they
// count their runs.
func FillRow(row *night.Run, res run.Result, out string, issues knownissue.Issues) {
	row.Took, row.Dir, row.Cut = res.Took, res.Dir, res.Cut
	if res.Report != nil {
		suitereport.Tell(row, res.Report)
		row.Link = RelativeLink(out, res.Dir)
	}
	fillOutcome(row, res.Evidence(), issues)
	// Only res has the error if the report could not be saved, or shows a known issue instead.
	notInReport := res.Report == nil ||
		row.Outcome == failure.Failed && runreport.OutcomeOf(res.Report) != failure.Failed
	if res.Failure != nil && notInReport {
		row.Link = ""
		why := []string{res.Failure.Error()}
		if advice := exit.HintOf(res.Failure); advice != "" {
			why = append(why, "hint: "+advice)
		}
		row.Fail(why...)
	}
}

// RefillRow is [FillRow] for a saved row and its saved report. It applies the issues again, since
// they may have changed.
func RefillRow(row *night.Run, rep *runreport.Report, issues knownissue.Issues) {
	rep.ReadEvidence()
	saved := &rep.Evidence
	saved.Systems = append(saved.Systems, row.System)
	saved.Workloads = append(saved.Workloads, row.Workload)
	*saved = issues.Apply(*saved)
	suitereport.Tell(row, rep)
	fillOutcome(row, saved.Ended(failure.Ending{Cut: row.Cut, Error: rep.Failure}), issues)
}

// fillOutcome copies the outcome, the problems and the known issues of a run into its row, and
// counts the issues.
func fillOutcome(row *night.Run, r failure.Run, issues knownissue.Issues) {
	issues.Count(r)
	row.Outcome, row.Problems, row.Known = r.Outcome, slices.Clone(r.Problems), nil
	// A row lists a known failure before the promises that it has left undecided.
	slices.SortStableFunc(row.Problems, func(a, b failure.Problem) int {
		return collect.FalseFirst(a.Outcome != failure.Invalid, b.Outcome != failure.Invalid)
	})
	for _, issue := range r.Known {
		row.Known = append(row.Known, issue.Name)
	}
	// A search that passes claims to rule out other bugs, so its runs must decide every promise.
	isUndecided := func(promise check.Result) bool { return promise.Validity == check.Unknown }
	if row.Search && r.Outcome == failure.Known && slices.ContainsFunc(r.Results, isUndecided) {
		row.Outcome = failure.Unknown
	}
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
