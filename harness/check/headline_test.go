package check_test

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestHeadline(t *testing.T) {
	for want, f := range map[string]check.Finding{
		"stale read of k3 on n1":      {Class: "stale read", Key: "k3", Node: "n1"},
		"k11 is not linearizable":     {Class: "not linearizable", Key: "k11"},
		"not linearizable":            {Class: "not linearizable"},
		"k0 on n2: version went back": {Class: "version went back", Key: "k0", Node: "n2"},
		"node died on n2":             {Class: "node died", Node: "n2"},
		"no answer of k4":             {Class: "never", Key: "k4"},
		"no answer on n5":             {Class: "never", Node: "n5"},
	} {
		if got := f.Headline(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestFormerHeadlines checks that the headlines of earlier versions still match.
func TestFormerHeadlines(t *testing.T) {
	for want, f := range map[string]check.Finding{
		"time travel of k3 on n1": {Class: "non-monotonic read", Key: "k3", Node: "n1",
			Formerly: []string{"time travel"}},
		"no order explains k5 on n4": {Class: "lost update", Key: "k5", Node: "n4",
			Formerly: []string{"lost write", "not linearizable"}},
		"lost write of k5": {Class: "stale read", Key: "k5", Formerly: []string{"lost write"}},
	} {
		if got := f.Headlines(); got[0] != f.Headline() || !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
}
