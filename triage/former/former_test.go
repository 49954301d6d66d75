package former

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// TestFormerHeadlines checks that the headlines of earlier versions still match.
func TestFormerHeadlines(t *testing.T) {
	for want, f := range map[string]check.Finding{
		"time travel of k3 on n1": {Class: "non-monotonic read", Key: "k3", Node: "n1",
			Formerly: []string{"time travel"}},
		"no order explains k5 on n4": {Class: "lost update", Key: "k5", Node: "n4",
			Formerly: []string{"lost write", "not linearizable"}},
		"lost write of k5": {Class: "stale read", Key: "k5", Formerly: []string{"lost write"}},
	} {
		if got := Headlines(f); !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
}

func TestALossWasNeverAStaleRead(t *testing.T) {
	for _, kind := range []class.Class{class.LostWrite, class.LostUpdate} {
		got := classesOf(check.Finding{Class: string(kind), Basis: class.ByRegister})
		if len(got) == 0 || slices.Contains(got, class.StaleRead) {
			t.Errorf("%s has the former names %q; want some, but not stale read", kind, got)
		}
	}
}
