package runreport

import (
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// judged returns what decisions about failures need of the run, without its faults.
func (r *Report) judged() *failure.Run {
	return new(failure.NewRun(r.Verdict, r.Properties, r.Run.Nodes, r.Failure))
}

// ProblemsOf lists the problems that led to a verdict other than valid, the nearest to the root
// cause first.
func ProblemsOf(r *Report) []failure.Problem { return r.judged().Problems }

// FindingsOf returns the findings behind a problem of this run. If the checker gave only a reason,
// that is the class of the only finding.
func (r *Report) FindingsOf(p failure.Problem) []check.Finding { return r.judged().FindingsOf(p) }

// SignOf reports whether a finding of this run is a symptom of the named failure, directly or as a
// secondary effect. A class of findings may be given in place of the name of a failure. A name
// without a message, such as "node crashed", stands for that failure with any message.
func (r *Report) SignOf(f check.Finding, name string) bool { return r.judged().SignOf(f, name) }
