package linearizability

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// script returns a history from lines such as "0 1-3 ok write x 5", "1 4-6 ok read x 5" or "2 4-7
// info cas x [5,6]": process, times in milliseconds, type, function, key, value. For a cas that
// ended in ok, the response follows the argument.
func script(t testing.TB, lines ...string) *history.History {
	t.Helper()
	type event struct {
		at int
		op history.Op
	}
	var events []event
	for _, line := range lines {
		var p, from, to int
		var typ, f, key, value, answer string
		n, _ := fmt.Sscanf(line, "%d %d-%d %s %s %s %s %s",
			&p, &from, &to, &typ, &f, &key, &value, &answer)
		if n < 6 {
			t.Fatalf("line %q: only %d fields", line, n)
		}
		end, err := history.ParseType(typ)
		if err != nil {
			t.Fatal(err)
		}
		begin := history.Op{
			Process: history.Process(p), Type: history.Invoke, F: f, Key: key,
			Time: time.Duration(from) * time.Millisecond, Node: fmt.Sprintf("n%d", p),
		}
		done := begin
		done.Type, done.Time = end, time.Duration(to)*time.Millisecond
		switch f {
		case "read", "get", "dequeue":
			done.Value = json.RawMessage(value)
		case "cas":
			begin.Value, done.Value = json.RawMessage(value), json.RawMessage(answer)
		default:
			begin.Value = json.RawMessage(value)
		}
		events = append(events, event{from, begin}, event{to, done})
	}
	h := &history.History{Complete: true}
	for len(events) > 0 {
		first := 0
		for i := range events {
			if events[i].at < events[first].at {
				first = i
			}
		}
		op := events[first].op
		op.Index = int64(h.Ops.Len())
		h.Ops.Append(op)
		events = append(events[:first], events[first+1:]...)
	}
	return h
}

func TestCheckerVerdicts(t *testing.T) {
	tests := []struct {
		name    string
		history []string
		want    check.Validity
		class   string
		says    string
	}{
		{
			name:    "a read after a write sees it",
			history: []string{"0 1-2 ok write x 5", "1 3-4 ok read x 5"},
			want:    check.Valid,
		}, {
			name:    "a read before the write sees nothing, and absent is a value",
			history: []string{"1 1-2 ok read x null", "0 3-4 ok write x 5"},
			want:    check.Valid,
		}, {
			name:    "absent after an acknowledged write that was seen is a stale read",
			history: []string{"0 1-2 ok write x 5", "1 3-4 ok read x null", "2 5-6 ok read x 5"},
			want:    check.Invalid, class: "stale read",
			says: "A read of x returned no value",
		}, {
			name: "an acknowledged write that nobody ever sees is lost",
			history: []string{"0 1-2 ok write x 5", "0 3-4 ok write x 6", "1 5-6 ok read x 5",
				"2 2007-2008 ok read x 5"},
			want: check.Invalid, class: "lost write", says: "n0 had acknowledged the newer value 6",
		}, {
			name: "reads by two clients must not go back in time",
			history: []string{"0 1-2 ok write x 5", "3 3-90 ok write x 6", "1 5-6 ok read x 6",
				"2 7-8 ok read x 5", "1 9-10 ok read x 6"},
			want: check.Invalid, class: "non-monotonic read",
		}, {
			name:    "a value that nobody wrote is a phantom",
			history: []string{"0 1-2 ok write x 5", "1 3-4 ok read x 7"},
			want:    check.Invalid, class: "phantom value",
		}, {
			name:    "a value that is written later is a phantom too",
			history: []string{"1 3-4 ok read x 7", "0 5-6 ok write x 7"},
			want:    check.Invalid, class: "phantom value",
		}, {
			name: "two cas cannot replace the same value",
			history: []string{"0 1-2 ok write x 1", `1 3-4 ok cas x [1,2] {"swapped":true}`,
				`2 5-6 ok cas x [1,3] {"swapped":true}`},
			want: check.Invalid, class: "conflicting cas",
		}, {
			name:    "a refused cas implies a different value",
			history: []string{"0 1-2 ok write x 1", `1 3-4 ok cas x [1,2] {"swapped":false}`},
			want:    check.Invalid, class: "spurious cas failure",
		}, {
			name: "a refused cas that returns the value counts as a read",
			history: []string{"0 1-2 ok write x 1", "0 3-4 ok write x 2",
				`1 5-6 ok cas x [9,3] {"swapped":false,"found":1}`},
			want: check.Invalid, class: "stale read",
		}, {
			name: "a cas that was refused may find nothing",
			history: []string{`1 5-6 ok cas x [9,3] {"swapped":false,"found":null}`,
				"0 7-8 ok write x 1"},
			want: check.Valid,
		}, {
			name: "a cas cannot be refused because it found what it expected",
			history: []string{"0 1-2 ok write x 9",
				`1 5-6 ok cas x [9,3] {"swapped":false,"found":9}`},
			want: check.Invalid, class: "spurious cas failure",
		}, {
			name:    "a deleted key is absent",
			history: []string{"0 1-2 ok write x 1", "0 3-4 ok delete x", "1 5-6 ok read x null"},
			want:    check.Valid,
		}, {
			name: "a deleted key does not come back",
			history: []string{"0 1-2 ok write x 1", "0 3-4 ok delete x", "1 5-6 ok read x null",
				"1 7-8 ok read x 1"},
			want: check.Invalid,
		}, {
			name:    "keys are independent",
			history: []string{"0 1-2 ok write x 1", "1 3-4 ok read y null"},
			want:    check.Valid,
		}, {
			name:    "a failed write has no effect",
			history: []string{"0 1-2 fail write x 1", "1 3-4 ok read x 1"},
			want:    check.Invalid, class: "aborted read",
			says: "the write of 1 on n0 was reported as failed",
		}, {
			name:    "a string and a number are different values",
			history: []string{`0 1-2 ok write x "1"`, "1 3-4 ok read x 1"},
			want:    check.Invalid, class: "phantom value",
		}, {
			name:    "nothing to check is not a pass",
			history: nil,
			want:    check.Unknown,
		}, {
			name:    "an answer that cannot be read is not checked",
			history: []string{`1 5-6 ok cas x [9,3] {"what":1}`},
			want:    check.Unknown,
		},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			res := checkHistory(t, script(t, tc.history...))
			if res.Validity != tc.want {
				t.Fatalf("got %v (%s), want %v", res.Validity, res.Reason, tc.want)
			}
			if tc.class == "" {
				return
			}
			if got := res.Findings[0].Class; got != tc.class {
				t.Errorf("got class %q, want %q", got, tc.class)
			}
			if text := res.Findings[0].Text; !strings.Contains(text, tc.says) {
				t.Errorf("got %q, want it to say %q", text, tc.says)
			}
		})
	}
}

// TestEndBeforeStartIsUnknown checks that an operation that ends before it begins is rejected, both
// in a complete history and during a run.
func TestEndBeforeStartIsUnknown(t *testing.T) {
	ops := []register.Op{{Kind: register.Write, B: 1, Call: 5, Ret: 3}}
	if d := Decide(t.Context(), ops, DefaultBudget()); d.Answer != register.Undecided ||
		!strings.Contains(d.Reason, "returns before it is called") {
		t.Errorf("got %v, %q", d.Answer, d.Reason)
	}
	h := script(t, "0 1-2 ok write x 5", "1 9-10 ok read x 7")
	var told []history.Op
	for op := range h.Ops.All() {
		if op.Type == history.Ok && op.F == "read" {
			op.Time = 8 * time.Millisecond
		}
		told = append(told, op)
	}
	res := checkHistory(t, &history.History{Ops: history.List(told...), Complete: true})
	if res.Validity != check.Unknown || !strings.Contains(res.Reason, "before it began") {
		t.Errorf("got %v, %q", res.Validity, res.Reason)
	}
	live := NewLive()
	for _, op := range told {
		if f := live.Append(op); f != nil {
			t.Errorf("found %s", f.Text)
		}
	}
}

func checkHistory(t testing.TB, h *history.History) check.Result {
	t.Helper()
	return NewChecker(Options{}).Check(context.Background(), &check.Input{History: h})
}

func TestAFrequentFailureDoesNotHideARareFailure(t *testing.T) {
	var lines []string
	for i := range 20 {
		lines = append(lines, fmt.Sprintf("%d 1-2 ok write k%[1]d 1", i),
			fmt.Sprintf("%d 3-4 ok write k%[1]d 2", i), fmt.Sprintf("%d 5-6 ok read k%[1]d 1", i))
	}
	h := script(t, append(lines, "0 7-8 ok write z 1", "0 9-10 ok read z 99")...)
	found := NewChecker(Options{}).Check(t.Context(), &check.Input{History: h}).Findings
	if len(found) != 11 || found[10].Class != "phantom value" {
		t.Errorf("got %+v, want ten stale reads and a phantom value", found)
	}
}

func TestKeysBeyondTheLimitAreReportedAsUnexamined(t *testing.T) {
	var lines []string
	for i := range 1002 {
		lines = append(lines, fmt.Sprintf("%d 1-2 ok read k%[1]d 1", i))
	}
	if got, want := checkHistory(t, script(t, lines...)).Unexamined, "2 of 1002 keys"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
