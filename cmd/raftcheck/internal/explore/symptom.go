package explore

import (
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/class"
)

// Symptom is how a failure shows in a run.
type Symptom struct {
	Problem report.Problem
	// Panic is the message with which a node crashed, or "". The message tells crashes apart: a store
	// that has a frequent crash may have a rare crash, too.
	Panic string
}

// Name returns the name of the failure. It does not depend on the checker that found it.
func (s Symptom) Name() string {
	if s.Panic == "" {
		return s.Problem.Failure()
	}
	return s.Problem.Failure() + ": " + report.Printable(s.Panic)
}

// varying matches the words of a message that differ from run to run: indexes, names of nodes, IDs.
var varying = regexp.MustCompile(`\w*\d\w*`)

// same reports whether s and o are symptoms of the same failure.
func (s Symptom) same(o Symptom) bool {
	return s.Problem.Outcome == o.Problem.Outcome && s.Problem.Failure() == o.Problem.Failure() &&
		varying.ReplaceAllString(s.Panic, "0") == varying.ReplaceAllString(o.Panic, "0")
}

// symptomsOf returns the symptoms for the problems of a run. A crash has a symptom for each panic.
func symptomsOf(res run.Result, problems []report.Problem) (symptoms []Symptom) {
	var panics []string
	for _, row := range res.Report.Properties {
		for _, f := range row.Findings {
			if f.Class == string(class.NodePanicked) && f.Panic != "" {
				panics = append(panics, f.Panic)
			}
		}
	}
	crash := report.Problem{Outcome: report.RunInvalid, Class: string(class.NodePanicked)}
	for _, p := range problems {
		if p.Failure() != crash.Failure() || len(panics) == 0 {
			symptoms = append(symptoms, Symptom{Problem: p})
			continue
		}
		for _, message := range panics {
			symptoms = append(symptoms, Symptom{p, message})
		}
	}
	return symptoms
}

// causesOf returns the symptoms of the failures that gave a run its outcome. The symptom that is
// nearest to the cause comes first.
func causesOf(res run.Result) []Symptom {
	if res.Report == nil {
		return nil
	}
	row := rowOf(res)
	return symptomsOf(res, slices.DeleteFunc(row.Causes(), func(p report.Problem) bool {
		return p.Outcome != res.Outcome()
	}))
}

// shows reports whether a run has the symptom, as a cause or as an effect.
func shows(res run.Result, s Symptom) bool {
	return res.Report != nil && slices.ContainsFunc(symptomsOf(res, rowOf(res).Problems), s.same)
}

// rowOf returns the row that a suite would show for a run. The run must have a report.
func rowOf(res run.Result) (row report.SuiteRun) {
	row.Outcome = res.Outcome()
	row.Tell(res.Report)
	return row
}
