package controls

import (
	"context"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestOnlyARunWithAVerdictMissesAControl(t *testing.T) {
	c := control{examine: func(context.Context, *attempt) (controlCriteria, error) {
		return controlCriteria{ifUnnoticed: outcome{result: night.ControlMissed, text: "blind"},
			concerns: func(_ check.Result, f check.Finding) bool { return f.Class == "planted" }}, nil
	}}
	valid := check.Result{Checker: "a", Validity: check.Valid}
	busy := check.Result{Checker: "b", Validity: check.Unknown, Reason: "the nodes were slow"}
	found := func(class string) check.Result {
		return check.Result{Validity: check.Invalid, Findings: []check.Finding{{Class: class}}}
	}
	for _, want := range []struct {
		why    string
		rows   []check.Result
		result night.ControlResult
		text   string
	}{
		{"the run is valid", []check.Result{valid}, night.ControlMissed, "blind"},
		{"it has no verdict", []check.Result{valid, busy}, night.ControlUndecided, "nodes were slow"},
		{"another failure gives the verdict", []check.Result{found("other"), busy},
			night.ControlUndecided, "nodes were slow"},
		{"the bug is found anyway", []check.Result{busy, found("planted")}, night.ControlNoticed, ""},
	} {
		a := &attempt{res: run.Result{Report: &runreport.Report{Properties: want.rows}}}
		got, err := c.outcomeOfRun(t.Context(), a)
		if err != nil || got.result != want.result || !strings.Contains(got.text, want.text) {
			t.Errorf("%s: got %+v and the error %v, want %s with %q", want.why, got, err, want.result,
				want.text)
		}
	}
}
