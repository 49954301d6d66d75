package explore

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Sign is how a failure shows in a run.
type Sign struct {
	Problem report.Problem
	// Panic is the message with which a node crashed, or "". It tells crashes apart: a store that has
	// a frequent one may have a rare one, too.
	Panic string
}

// Name returns the name of the failure. It does not depend on the checker that found it.
func (s Sign) Name() string {
	if s.Panic == "" {
		return s.Problem.Failure()
	}
	return s.Problem.Failure() + ": " + report.Printable(s.Panic)
}

// varying matches the words of a message that differ from run to run: indexes, names of nodes, IDs.
var varying = regexp.MustCompile(`\w*\d\w*`)

// same reports whether s and o are signs of the same failure.
func (s Sign) same(o Sign) bool {
	return s.Problem.Outcome == o.Problem.Outcome && s.Problem.Failure() == o.Problem.Failure() &&
		varying.ReplaceAllString(s.Panic, "0") == varying.ReplaceAllString(o.Panic, "0")
}

// signsOf returns the signs for problems of a run. A crash has one for each panic.
func signsOf(res run.Result, problems []report.Problem) (signs []Sign) {
	const panicked = "node panicked"
	var panics []string
	for _, row := range res.Report.Properties {
		for _, f := range row.Findings {
			if _, message, ok := strings.Cut(f.Text, "panic: "); ok && f.Class == panicked {
				panics = append(panics, message)
			}
		}
	}
	crash := report.Problem{Outcome: report.RunInvalid, Class: panicked}
	for _, p := range problems {
		if p.Failure() != crash.Failure() || len(panics) == 0 {
			signs = append(signs, Sign{Problem: p})
			continue
		}
		for _, message := range panics {
			signs = append(signs, Sign{p, message})
		}
	}
	return signs
}

// causesOf returns the signs of the failures that gave a run its outcome, the nearest to the cause
// first.
func causesOf(res run.Result) []Sign {
	if res.Report == nil {
		return nil
	}
	row := rowOf(res)
	return signsOf(res, slices.DeleteFunc(row.Causes(), func(p report.Problem) bool {
		return p.Outcome != res.Outcome()
	}))
}

// shows reports whether a run has s, as a cause or as an effect.
func shows(res run.Result, s Sign) bool {
	return res.Report != nil && slices.ContainsFunc(signsOf(res, rowOf(res).Problems), s.same)
}

// rowOf returns the row in a suite of a run with a report.
func rowOf(res run.Result) (row report.SuiteRun) {
	row.Outcome = res.Outcome()
	row.Tell(res.Report)
	return row
}
