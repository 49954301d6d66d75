package runreport

import (
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Evidence returns what the run has shown, with the failures that [Build] has listed. The result
// does not include the run's faults.
func (r *Report) Evidence() *failure.Run {
	return failure.SavedRun(r.Verdict, r.Properties, r.Run.Nodes, r.Failure, r.Failures)
}

// listFailures sets r.Failures.
func (r *Report) listFailures(in *Input, locate failure.Locator) {
	run := r.Evidence()
	run.Link(locate)
	r.Failures = run.List(locate)
	if in.MarkKnown != nil && r.Verdict == check.Invalid {
		run.Problems = failure.SortProblems(in.MarkKnown(r))
		r.Failures = run.List(locate)
	}
}
