package run

import (
	"io/fs"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Evaluate returns the result of a checked history, with the known issues applied. dir is the run's
// directory. dir and known may be nil.
func Evaluate(h *history.History, v check.Verdict, dir fs.FS, known KnownIssues) failure.Run {
	r := failure.Find(h, v.Validity, v.Results, dir)
	for _, f := range runreport.Faults(h) {
		r.AddFault(f.Name, f.From, f.Op, f.Outcome == runreport.Installed)
	}
	if known == nil {
		return r
	}
	return known.Apply(r)
}

// Evidence returns what the run has shown, given how it has ended. The packages of triage decide by
// it whether a failure is new, reproduced or fixed.
func (r Result) Evidence() failure.Run {
	end := failure.Ending{Cut: r.Cut || r.Interrupted}
	if r.Failure != nil {
		end.Error = r.Failure.Error()
	}
	return r.Checked.Ended(end)
}

// Outcome returns the outcome of [Result.Evidence].
func (r Result) Outcome() failure.Outcome { return r.Evidence().Outcome }
