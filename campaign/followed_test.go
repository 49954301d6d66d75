package campaign

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestAReleasedNameSelectsAFailureThatHasBecomeTwo(t *testing.T) {
	const released = "majority counted wrongly"
	r := failure.NewRun(check.Invalid, []check.Result{{Validity: check.Invalid,
		Findings: []check.Finding{{Class: "committed without a majority"},
			{Class: "read without a majority"}}}}, nil, "")
	p, err := findFailure(r, cause.ParseID(released))
	if err != nil || len(r.Failures()) != 2 {
		t.Fatalf("got %v for the failures %q", err, r.Failures())
	}
	f := Followed{Evidence: r, Target: failure.TargetOf(r, p.Failure())}
	if got := f.FormerName(); got.String() != released {
		t.Errorf("got the former name %q, want %q", got, released)
	}
}
