package runreport

import (
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// triageRun converts the report into a [failure.Run], which groups findings into failures. The
// result does not include the run's faults.
func (r *Report) triageRun() *failure.Run {
	return failure.SavedRun(r.Verdict, r.Properties, r.Run.Nodes, r.Failure, r.Failures)
}

// listFailures sets r.Failures.
func (r *Report) listFailures(in *Input, locate failure.Locator) {
	run := r.triageRun()
	run.Link(locate)
	r.Failures = run.List(locate)
	if in.MarkKnown != nil && r.Verdict == check.Invalid {
		run.Problems = failure.SortProblems(in.MarkKnown(r))
		r.Failures = run.List(locate)
	}
}

// ProblemsOf lists the problems that kept the run from being valid, likely root causes first.
func ProblemsOf(r *Report) []failure.Problem { return r.triageRun().Problems }

// FindingsOf returns the findings that make up a problem of this run. If the checker gave a reason
// but no findings, it returns a single finding whose class is that reason.
func (r *Report) FindingsOf(p failure.Problem) []check.Finding {
	return r.triageRun().FindingsOf(p)
}

// SignOf reports whether a finding of this run is a symptom of the named failure, directly or as a
// secondary effect. A class of findings may be given in place of the name of a failure. A name
// without a message, such as "node crashed", stands for that failure with any message.
func (r *Report) SignOf(f check.Finding, name string) bool { return r.triageRun().SignOf(f, name) }
