package followup

import (
	"testing"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestOtherFailuresOfASmallerPlanDoNotCount(t *testing.T) {
	row := func(checker string, v check.Validity, classes ...string) check.Result {
		r := check.Result{Checker: checker, Validity: v}
		for _, c := range classes {
			r.Findings = append(r.Findings, check.Finding{Class: c})
		}
		return r
	}
	lost := row("linearizability", check.Invalid, "lost write", "stale read")
	for _, tc := range []struct {
		why    string
		rows   []check.Result
		broken check.Result
		want   bool
	}{
		{"the same", []check.Result{lost}, lost, true},
		{"another promise is broken without any fault",
			[]check.Result{row("linearizability", check.Valid), row("disk", check.Invalid, "not saved")},
			lost, false},
		{"the same promise, with a different finding",
			[]check.Result{row("linearizability", check.Invalid, "stale read")}, lost, false},
		{"a cas shows that the write is gone",
			[]check.Result{row("linearizability", check.Invalid, "stale read", "lost update")}, lost, true},
		{"a stale read turns out to be a lost write",
			[]check.Result{row("linearizability", check.Invalid, "lost write")},
			row("linearizability", check.Invalid, "stale read"), true},
		{"a set shows it", []check.Result{row("set", check.Invalid, "lost element")}, lost, true},
		{"it is only suspected", []check.Result{row("set", check.Unknown, "lost element")}, lost, false},
		{"nothing was shown", []check.Result{row("disk", check.Invalid, "not saved")},
			row("disk", check.Invalid), true},
	} {
		res := run.Result{Checked: failure.NewRun(check.Invalid, tc.rows, nil, "")}
		name := tc.broken.Checker
		if len(tc.broken.Findings) > 0 {
			name = tc.broken.Findings[0].Class
		}
		f := FollowUp{saved: &campaign.Plan{}}
		f.saved.Target = failure.Named(cause.ParseID(name))
		if got := f.shows(res); got != tc.want {
			t.Errorf("%s: got %v", tc.why, got)
		}
	}
}
