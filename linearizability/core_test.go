package linearizability

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

// TestCoreKeepsClass checks that the core of a finding, checked alone, gets the same class as the
// whole history.
func TestCoreKeepsClass(t *testing.T) {
	c := NewChecker(Options{})
	for want, others := range map[string][]string{
		"stale read": {"3 21-22 ok read x 5", "1 23-24 ok read x 6", "4 31-32 ok read x 6"},
		"lost write": {"3 21-22 ok read x 5", "1 23-24 ok read x 5", "4 2031-2032 ok read x 5"},
	} {
		h := script(t, append([]string{"0 1-2 ok write x 5",
			`1 5-6 ok cas x [5,6] {"swapped":true}`, "2 11-12 ok read x 5"}, others...)...)
		whole := c.Check(t.Context(), &check.Input{History: h})
		core, err := check.Core(t.Context(), h, c, whole.Findings[0])
		if err != nil {
			t.Fatal(err)
		}
		again := c.Check(t.Context(), &check.Input{History: core})
		if got := again.Findings[0].Class; got != want || got != whole.Findings[0].Class {
			t.Errorf("the whole is a %s, and the core a %s; want a %s", whole.Findings[0].Class, got, want)
		}
		if core.Ops.Len() >= h.Ops.Len() {
			t.Errorf("%s: the core has %d of %d lines", want, core.Ops.Len(), h.Ops.Len())
		}
	}
}
