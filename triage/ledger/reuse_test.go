package ledger

import (
	"testing"

	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestReplaysGetNewContainersUntilTheFailureShowsThere(t *testing.T) {
	for name, c := range map[string]struct {
		inNew, inReused failure.Observation
		want            string // N for each replay in new containers, R in reused containers
		warning         string
	}{
		"everywhere": {failure.Shown, failure.Shown, "NRRRRR", ""},
		"nowhere":    {failure.Passed, failure.Passed, "NRRRRR", ""},
		"only in reused containers": {failure.Passed, failure.Shown, "NRNRNRNR",
			"the failure occurred only in reused " +
				"containers (in 4 of 4 replays, compared with 0 of 4 in new containers); confirm the " +
				"failure with raftcheck replay --new-containers"},
		"one run against one":             {failure.Passed, failure.Shown, "NR", ""},
		"three runs against three":        {failure.Passed, failure.Shown, "NRNRNR", ""},
		"no evidence from new containers": {failure.Inconclusive, failure.Shown, "NRNRNR", ""},
	} {
		var check ReuseCheck
		got := ""
		for range c.want {
			if check.WantsNewContainers() {
				got += "N"
				check.Add(failure.Run{}, c.inNew)
			} else {
				got += "R"
				check.Add(failure.Run{ReusedContainers: true}, c.inReused)
			}
		}
		if got != c.want || check.Warning() != c.warning {
			t.Errorf("%s: got %s and %q, want %s and %q", name, got, check.Warning(), c.want, c.warning)
		}
	}
}
