package campaign

import (
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
)

// Shows reports whether a run broke a promise with the named failure. The name is that of a failure
// as reports give it, of a class of findings, or of a checker.
func Shows(res run.Result, failure string) bool {
	if res.Report == nil {
		return false
	}
	return slices.ContainsFunc(res.Report.Properties, func(row check.Result) bool {
		return row.Validity == check.Invalid && (row.Checker == failure ||
			slices.ContainsFunc(row.Findings, check.Finding{Class: failure}.Like))
	})
}
