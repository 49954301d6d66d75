package check_test

import (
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
