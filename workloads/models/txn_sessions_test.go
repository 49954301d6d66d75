package models

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestWhatEndsASession(t *testing.T) {
	const missed, failed = "append a 1; r a []", "append a 1; !r b []; r a []"
	for _, c := range []struct {
		name, workload, script string
		moves                  bool
		want                   check.Validity
	}{
		{"a connection misses its commit", "append", missed, false, check.Invalid},
		{"the client moves to another node", "append", missed, true, check.Valid},
		{"an operation fails", "append", failed, false, check.Valid},
		{"a process of another tool stays one session", "", failed, true, check.Invalid},
	} {
		h := &history.History{Header: history.Header{Workload: c.workload}, Complete: true}
		for op := range txnScript(c.script).Ops.All() {
			if op.Process = 0; !c.moves {
				op.Node = "n1"
			}
			h.Ops.Append(op)
		}
		if got := checkModel(t, h, "list-append/strong-session-serializable"); got.Validity != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, got.Validity, got.Reason, c.want)
		}
	}
}

func TestASessionViolationBehindALoadBalancerIsUnknown(t *testing.T) {
	for script, want := range map[string]check.Validity{
		"append a 1; r a [1]": check.Valid, "append a 1; r a []": check.Unknown,
		"append a 1; r a []; r a [2]": check.Invalid,
	} {
		h := &history.History{Complete: true,
			Header: history.Header{Workload: "append", Attached: &history.Attached{LoadBalancer: "n1"}}}
		for op := range txnScript(script).Ops.All() {
			op.Process, op.Node = 0, "n1"
			h.Ops.Append(op)
		}
		got := Transactions{consistency: "strong-session-serializable"}.Check(t.Context(),
			&check.Input{History: h, Promises: check.PromisesOf(h)})
		if got.Validity != want {
			t.Errorf("%s: got %v (%s), want %v", script, got.Validity, got.Reason, want)
		}
	}
}
