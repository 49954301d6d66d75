package night

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestSearchSaysThatAKnownIssueLeavesNoVerdict(t *testing.T) {
	for _, issue := range []string{"", "#7"} {
		run := &Run{Search: true, Number: 1, Outcome: failure.Unknown,
			Problems: []failure.Problem{{Class: "node died", Known: issue}}}
		line := (&Results{Runs: slices.Repeat([]Run{*run}, 5)}).Lines()[0]
		why := strings.Join(line.Why, "; ")
		if line.Outcome != failure.Unknown || strings.Contains(why, "no budget helps") != (issue != "") {
			t.Errorf("with the issue %q, the search is %v: %s", issue, line.Outcome, why)
		}
	}
}
