package linearizability

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// steps returns a history from lines "process from-to type function argument response"; "-" stands
// for no value.
func steps(t testing.TB, lines string) *history.History {
	t.Helper()
	h := &history.History{}
	byTime := map[int][]history.Op{}
	last := 0
	for line := range strings.Lines(lines) {
		var p, from, to int
		var typ, f, arg, answer string
		n, err := fmt.Sscan(line, &p, &from, &to, &typ, &f, &arg, &answer)
		if n == 0 {
			continue
		}
		if err != nil {
			t.Fatalf("line %q: %v", line, err)
		}
		end, err := history.ParseType(typ)
		if err != nil {
			t.Fatal(err)
		}
		op := history.Op{Process: history.Process(p), Type: history.Invoke, F: f,
			Time: time.Duration(from)}
		done := op
		if arg != "-" {
			op.Value = json.RawMessage(arg)
		}
		if answer != "-" {
			done.Value = json.RawMessage(answer)
		}
		done.Type, done.Time = end, time.Duration(to)
		byTime[from] = append(byTime[from], op)
		byTime[to] = append(byTime[to], done)
		last = max(last, to)
	}
	for at := range last + 1 {
		h.Ops.Append(byTime[at]...)
	}
	return h
}

// TestQueueWithUndequeuedElements decides a queue to which three clients concurrently add elements
// that are never dequeued. These have too many orders to try before the search swaps the first two
// elements.
func TestQueueWithUndequeuedElements(t *testing.T) {
	ops := "0 1 2 ok dequeue - null\n0 3 5 ok enqueue 100 -\n1 4 6 ok enqueue 101 -\n"
	for i := range 60 {
		ops += fmt.Sprintf("%d %d %d ok enqueue %d -\n", i%3, 7+i/3*2, 8+i/3*2, i)
	}
	ops += "0 91 92 ok dequeue - 101\n0 93 94 ok dequeue - 100"
	for _, model := range []string{"fifo-queue", "unordered-queue"} {
		c := NewChecker(Options{Model: model})
		res := c.Check(t.Context(), &check.Input{History: steps(t, ops)})
		if res.Validity != check.Valid {
			t.Errorf("%s: got %v (%s), want valid", model, res.Validity, res.Reason)
		}
	}
}

func TestModels(t *testing.T) {
	tests := []struct {
		name, model, history string
		want                 check.Validity
	}{
		{"a lock has one holder", "mutex", "0 1 2 ok acquire - -\n1 3 4 ok acquire - -", check.Invalid},
		{"a lock is released and taken again", "mutex",
			"0 1 2 ok acquire - -\n0 3 4 ok release - -\n1 5 6 ok acquire - -", check.Valid},
		{"a release with an unknown outcome", "mutex",
			"0 1 2 ok acquire - -\n0 3 4 info release - -\n1 5 6 ok acquire - -", check.Valid},
		{"an acquire with an unknown outcome", "mutex",
			"0 1 2 info acquire - -\n1 5 6 ok acquire - -", check.Valid},
		{"a queue keeps its order", "fifo-queue",
			"0 1 2 ok enqueue 1 -\n0 3 4 ok enqueue 2 -\n1 5 6 ok dequeue - 1", check.Valid},
		{"a queue does not change its order", "fifo-queue",
			"0 1 2 ok enqueue 1 -\n0 3 4 ok enqueue 2 -\n1 5 6 ok dequeue - 2", check.Invalid},
		{"a bag has no order", "unordered-queue",
			"0 1 2 ok enqueue 1 -\n0 3 4 ok enqueue 2 -\n1 5 6 ok dequeue - 2", check.Valid},
		{"a bag has no duplicates", "unordered-queue",
			"0 1 2 ok enqueue 1 -\n0 3 4 ok dequeue - 1\n1 5 6 ok dequeue - 1", check.Invalid},
		{"a dequeue with an unknown result", "unordered-queue",
			"0 1 2 ok enqueue 1 -\n0 3 4 ok enqueue 2 -\n2 5 6 info dequeue - -\n" +
				"1 7 8 ok dequeue - 2\n1 9 10 fail dequeue - -", check.Valid},
		{"a duplicate after a lost answer", "unordered-queue",
			"0 1 2 ok enqueue 1 -\n2 5 6 info dequeue - -\n1 7 8 ok dequeue - 1\n" +
				"1 9 10 ok dequeue - 1", check.Invalid},
		{"a set holds what was added", "set",
			"0 1 2 ok add 2 -\n0 3 4 ok add 10 -\n1 5 6 ok read - [10,2]", check.Valid},
		{"a set loses nothing", "set",
			"0 1 2 ok add 2 -\n0 3 4 ok add 10 -\n1 5 6 ok read - [10]", check.Invalid},
		{"an unanswered add may become visible", "set",
			"0 1 2 info add 2 -\n1 5 6 ok read - []\n1 7 8 ok read - [2]", check.Valid},
		{"appends add up", "kv",
			"0 1 2 ok append \"a\" -\n0 3 4 ok append \"b\" -\n1 5 6 ok get - \"ab\"", check.Valid},
		{"an append is not lost", "kv",
			"0 1 2 ok append \"a\" -\n0 3 4 ok append \"b\" -\n1 5 6 ok get - \"b\"", check.Invalid},
		{"nothing was put", "kv", "1 5 6 ok get - null\n0 7 8 ok put \"a\" -", check.Valid},
		{"a transaction is seen as a whole", "multi-register",
			`0 1 2 ok txn [["w","x",1],["w","y",2]] -` + "\n" +
				`1 3 4 ok txn - [["r","x",1],["r","y",null]]`, check.Invalid},
		{"a transaction without a result applies its writes", "multi-register",
			`0 1 2 ok txn [["w","x",1],["r","y",null]] -` + "\n" + `1 3 4 ok txn - [["r","x",1]]`,
			check.Valid},
		{"a transaction reads what was written", "multi-register",
			`0 1 2 ok txn - [["w","x",1],["w","y",2]]` + "\n" +
				`1 3 4 ok txn - [[":read","x",1],[":read","y",2]]`, check.Valid},
		{"a counter counts", "counter",
			"0 1 2 ok add 1 -\n0 3 4 ok add 2 -\n2 3 9 info add 4 -\n1 5 6 ok read - 2", check.Invalid},
		{"an element that was never enqueued", "fifo-queue", "0 1 2 ok dequeue - 5", check.Invalid},
		{"an unknown function", "mutex", "0 1 2 ok read - 1", check.Unknown},
		{"an unknown model", "nothing", "0 1 2 ok read - 1", check.Unknown},
	}
	told := map[string]struct{ class, says string }{
		"a lock has one holder":              {"double acquire", "it was still held"},
		"a queue does not change its order":  {"dequeue out of order", "returned 2 ahead of 1"},
		"a bag has no duplicates":            {"duplicate dequeue", "had already removed it"},
		"a duplicate after a lost answer":    {"duplicate dequeue", "had already removed it"},
		"a set loses nothing":                {"missing element", "did not return 2"},
		"a counter counts":                   {"wrong count", "between 3 and 7"},
		"an element that was never enqueued": {"phantom element", "no enqueue of 5"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			c := NewChecker(Options{Model: tc.model})
			res := c.Check(t.Context(), &check.Input{History: steps(t, tc.history)})
			if res.Validity != tc.want {
				t.Errorf("got %v (%s), want %v", res.Validity, res.Reason, tc.want)
			}
			if tc.want != check.Invalid {
				return
			}
			want, named := told[tc.name]
			if !named {
				want.class, want.says = "not linearizable", "impossible in any order"
			}
			if f := res.Findings[0]; f.Class != want.class || !strings.Contains(f.Text, want.says) {
				t.Errorf("got %s: %q, want %v", f.Class, f.Text, want)
			}
		})
	}
}
