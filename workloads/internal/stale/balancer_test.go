package stale

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAConnectionToALoadBalancerIsNoSession(t *testing.T) {
	for balancer, want := range map[string]check.Validity{"": check.Invalid, "n1": check.Valid} {
		in := historyOf([]call{{0, "write", "a", 1, 1, 2, history.Ok},
			{0, "read", "a", 0, 3, 4, history.Ok}}, sut.Sequential)
		in.Promises.Attached = &history.Attached{LoadBalancer: balancer}
		res := Checker(func(string) Kind { return Register }).Check(t.Context(), in)
		if res.Validity != want || want == check.Valid && len(res.Notes) == 0 {
			t.Errorf("load balancer %q: got %v with the notes %q, want %v", balancer, res.Validity,
				res.Notes, want)
		}
	}
}
