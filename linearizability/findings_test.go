package linearizability

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
)

// findingCases are a model and the lines of a [script]. The wrong operation is the first on n1.
func findingCases() [][]string {
	const (
		old, newer = "3 1-2 ok write k8 50", "2 3-4 ok write k8 65"
		stale, cas = "1 7-8 ok read k8 50", `1 7-8 ok cas k8 [50,70] {"swapped":true}`
		enqueue    = "2 1-2 ok enqueue q1 17"
	)
	return [][]string{
		{"", old, newer, stale, "2 9-10 ok read k8 65"},
		{"", newer, "1 7-8 ok read k8 null"},
		{"", old, "2 3-4 ok delete k8", stale},
		{"", old, "2 1-3 ok write k8 65", "1 5-8 ok read k8 50", "2 6-7 ok read k8 65"},
		{"", old, "2 3-4 info write k8 65", "3 5-6 ok read k8 65", stale},
		{"", old, newer, stale, "2 3000-3001 ok read k8 50"},
		{"", old, newer, cas},
		{"", old, `2 3-4 ok cas k8 [50,65] {"swapped":true}`, cas},
		{"", old, `1 3-4 ok cas k8 [50,70] {"swapped":false}`},
		{"", old, `1 3-4 ok cas k8 [50,70] {"swapped":false,"found":50}`},
		{"", "2 3-4 fail write k8 50", stale},
		{"", old, `1 3-4 ok cas k8 [50,70] {"swapped":false}`, "2 5-6 ok read k8 70"},
		{"", old, `1 3-4 ok cas k8 [50,70] {"swapped":false,"found":70}`},
		{"", newer, stale},
		{"kv", `2 1-2 ok append k8 "a"`, `3 3-4 ok append k8 "b"`, `1 5-6 ok get k8 "b"`},
		{"mutex", "2 1-2 ok acquire L1", "1 3-4 ok acquire L1"},
		{"set", "2 1-2 ok add s1 17", "1 3-4 ok read s1 []"},
		{"counter", "2 1-2 ok add c1 3", "3 3-4 info add c1 4", "1 5-6 ok read c1 0"},
		{"fifo-queue", enqueue, "1 3000-3001 ok dequeue q1 null"},
		{"fifo-queue", "1 3-4 ok dequeue q1 17"},
		{"fifo-queue", enqueue, "3 3-4 ok dequeue q1 17", "1 5-6 ok dequeue q1 17"},
		{"fifo-queue", enqueue, "2 3-4 ok enqueue q1 18", "1 5-6 ok dequeue q1 18"},
	}
}

func TestFindingExamples(t *testing.T) {
	var examples []findingtest.Example
	for _, c := range findingCases() {
		h := script(t, c[1:]...)
		f := NewChecker(Options{Model: c[0]}).Check(t.Context(), &check.Input{History: h}).Findings[0]
		if op := h.Ops.At(int(f.Wrong.Op)); op.Node != "n1" || !slices.Contains(f.Ops, op.Index) {
			t.Errorf("%q: got %v as wrong, want the operation on n1, among %v", c, op, f.Ops)
		}
		examples = append(examples,
			findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text, Expected: f.Wrong.Expected})
	}
	late, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	h := script(t, "2 1-2 ok write k8 50", "1 3-4 ok read k8 50")
	for _, c := range []struct {
		got  check.Result
		code string
	}{
		{checkHistory(t, script(t)), "there are no operations to judge"},
		{NewChecker(Options{}).Check(late, &check.Input{History: h}), "0 of 1 keys are proven, no " +
			"violation was found; key k8: it ran out of time with 2 operations, those up to 0.000000 s " +
			"are right"},
	} {
		if c.got.Code != c.code {
			t.Errorf("got the code %q, want the released %q", c.got.Code, c.code)
		}
		examples = append(examples, findingtest.Example{Text: c.got.Reason})
	}
	findingtest.Check(t, "Linearizability", examples)
}

func TestSummaryIsOneShortLineWhateverTheNames(t *testing.T) {
	for _, name := range []string{"", strings.Repeat("a\nb", 500)} {
		for _, c := range findingCases() {
			h := &history.History{Complete: true}
			for op := range script(t, c[1:]...).Ops.All() {
				op.Key, op.Node = name, name
				h.Ops.Append(op)
			}
			res := NewChecker(Options{Model: c[0]}).Check(t.Context(), &check.Input{History: h})
			got := res.Findings[0].Summary()
			if len(got) > 400 || !strings.HasSuffix(got, ".") || strings.Contains(got, "  ") {
				t.Errorf("%q: got the summary %q", c, got)
			}
		}
	}
}
