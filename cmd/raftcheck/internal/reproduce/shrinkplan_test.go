package reproduce

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// TestBrokenAgainNeedsTheSamePromiseAndClass checks that other failures of a smaller plan do not
// count.
func TestBrokenAgainNeedsTheSamePromiseAndClass(t *testing.T) {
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
		{"one of many stale reads had looked like a lost write",
			[]check.Result{row("linearizability", check.Invalid, "stale read")},
			row("linearizability", check.Invalid, "lost write", "stale read", "stale read"), true},
		{"nothing was shown", []check.Result{row("disk", check.Invalid, "not saved")},
			row("disk", check.Invalid), true},
	} {
		if got := brokenAgain(tc.rows, &tc.broken); got != tc.want {
			t.Errorf("%s: got %v", tc.why, got)
		}
	}
}

func TestASmallerPlanNeedsNoBuildThatItDoesNotUse(t *testing.T) {
	cfg := config.Default()
	cfg.UpgradeTo = "next"
	s := planShrinker{replay: &replay{Plan: &campaign.Plan{Config: cfg}}}
	for fault, want := range map[string]string{"kill": "", "upgrade": "next"} {
		if got, _ := s.planFor([]nemesis.Step{{ID: 1, Fault: fault}}); got.UpgradeTo != want {
			t.Errorf("a plan of %s is driven with an upgrade to %q, want %q", fault, got.UpgradeTo, want)
		}
	}
}

func TestAShrunkPlanEndsWithinItsTimeLimit(t *testing.T) {
	s := planShrinker{replay: &replay{Plan: &campaign.Plan{}}}
	s.replay.Config.TimeLimit = 3 * time.Second // cut soon after the failure
	got, _ := s.planFor([]nemesis.Step{{ID: 1, For: 4 * time.Second}})
	if got.TimeLimit < 4*time.Second {
		t.Errorf("the time limit for a fault of 4 s is %v", got.TimeLimit)
	}
}
