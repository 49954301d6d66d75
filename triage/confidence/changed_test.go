package confidence

import (
	"encoding/json"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestAProofEndsSoonIfEveryRunHasAChangedRequest(t *testing.T) {
	refused := failure.Run{Outcome: failure.Unknown, Results: []check.Result{{Checker: "coverage",
		Details: json.RawMessage(`{"writes": [{"send": "add", "before": 1}]}`)}}}
	for passes, want := range []bool{true, false} {
		p := Proof{Needed: 5, Rate: Rate{Runs: passes}}
		for range 3 {
			p.Add(refused)
		}
		if p.IsFutile() != want || !p.CanAccept {
			t.Errorf("after %d passes: got %+v, want futile %t", passes, p, want)
		}
	}
}
