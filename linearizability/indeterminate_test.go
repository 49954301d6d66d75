package linearizability

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/internal/search"
	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

// TestIndeterminate checks that each wrong way to treat indeterminate operations raises a false
// alarm on a correct history, and that ours does not.
func TestIndeterminate(t *testing.T) {
	tests := []struct {
		name    string
		history []string
		wrong   func(register.Op) (register.Op, bool)
	}{
		{
			name: "taken as failed, although its value is seen later",
			history: []string{
				"0 1-2 ok write x 1", "3 3-4 info write x 2", "1 5-6 ok read x 2",
			},
			wrong: func(o register.Op) (register.Op, bool) { return o, !o.Maybe },
		}, {
			name: "taken as done, although it never happened",
			history: []string{
				"0 1-2 ok write x 1", "3 3-4 info write x 2", "1 5-6 ok read x 1",
			},
			wrong: func(o register.Op) (register.Op, bool) {
				if o.Maybe {
					o.Maybe, o.Ret = false, 4e6
				}
				return o, true
			},
		}, {
			name: "taken as done when the client gave up, although it came later",
			history: []string{
				"0 1-2 ok write x 1", "3 3-4 info write x 2", "1 5-6 ok read x 1",
				"1 7-8 ok read x 2",
			},
			wrong: func(o register.Op) (register.Op, bool) {
				if o.Maybe {
					o.Maybe, o.Ret = false, 4e6
				}
				return o, true
			},
		}, {
			name: "taken as a cas that must find its precondition true some time",
			history: []string{
				"0 1-2 ok write x 1", "3 3-4 info cas x [7,8]", "1 5-6 ok read x 1",
			},
			wrong: func(o register.Op) (register.Op, bool) {
				if o.Maybe {
					o.Maybe = false // it must happen, at any later time
				}
				return o, true
			},
		}, {
			name: "a read that failed taken as one that found nothing",
			history: []string{
				"0 1-2 ok write x 1", "3 3-4 fail read x null", "1 5-6 ok read x 1",
			},
			wrong: func(o register.Op) (register.Op, bool) { return o, true },
		},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			h := script(t, tc.history...)
			if res := checkHistory(t, h); res.Validity != check.Valid {
				t.Errorf("got %v (%s), want valid", res.Validity, res.Reason)
			}
			if !alarms(t, h, tc.wrong) {
				t.Error("the wrong way raises no alarm: this history tests nothing")
			}
		})
	}
}

// alarms reports whether a checker with the bug wrong calls h illegal.
func alarms(t *testing.T, h *history.History, wrong func(register.Op) (register.Op, bool)) bool {
	t.Helper()
	calls, err := h.Calls()
	if err != nil {
		t.Fatal(err)
	}
	calls = slices.Clone(calls) // do not change the history
	for i := range calls {
		if c := &calls[i]; h.Invocation(c).F == "read" && c.Outcome == history.Fail {
			// This bug trusts the value of a read without a response.
			c.Outcome = history.Ok
		}
	}
	var ops []register.Op
	for _, o := range decodeOnly(t, h, calls).ops {
		if o, keep := wrong(o); keep {
			ops = append(ops, o)
		}
	}
	d := Decide(t.Context(), ops, DefaultBudget())
	return d.Answer == register.Illegal
}

// TestManyOperationsAtOnce decides a history with more concurrent operations than the register
// search supports.
func TestManyOperationsAtOnce(t *testing.T) {
	p := simulate.Params{Ops: 600, Clients: 200, Keys: 1, Reads: .5, Values: 5, Seed: 1}
	ops := simulate.Run(p)[0]
	if d := search.Decide(t.Context(), ops, DefaultBudget()); d.Answer != register.Undecided {
		t.Fatalf("the search for registers says %v: this tests nothing", d.Answer)
	}
	if d := Decide(t.Context(), ops, DefaultBudget()); d.Answer != register.Legal {
		t.Errorf("got %v (%s), want legal", d.Answer, d.Reason)
	}
}
