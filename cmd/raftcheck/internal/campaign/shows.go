package campaign

import (
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Shows reports whether a run broke a promise with the named failure. The name is that of a failure
// as reports give it, of a class of findings, or of a checker. "node crashed" is any crash.
func Shows(res run.Result, failure string) bool {
	if res.Report == nil {
		return false
	}
	var told report.SuiteRun
	told.Tell(res.Report)
	if slices.ContainsFunc(told.Problems, func(p report.Problem) bool {
		return p.Outcome == report.RunInvalid && p.Failure() == failure
	}) {
		return true
	}
	return slices.ContainsFunc(res.Report.Properties, func(row check.Result) bool {
		return row.Validity == check.Invalid && (row.Checker == failure ||
			slices.ContainsFunc(row.Findings, check.Finding{Class: failure}.Like))
	})
}
