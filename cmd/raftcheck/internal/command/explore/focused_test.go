package explore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

func generateFocusedRuns(s Space, n int) (runs []generatedRun) {
	if !s.allowsFocusedRuns() {
		return nil
	}
	var focused focusedRuns
	for i := range n {
		in := focused.generate(s, i)
		cfg, plan := in.Config, in.Plan
		runs = append(runs, generatedRun{cfg, plan.Steps})
	}
	return runs
}

func TestFocusedRunsRepeatFewFaultsInNewCombinations(t *testing.T) {
	const runs = 100
	combinations, rounds := map[string]bool{}, 0
	for _, r := range generateFocusedRuns(defaultSpace(t, "raftkv", false), runs) {
		repeated := slices.DeleteFunc(r.steps, func(s nemesis.Step) bool {
			return s.Scenario == timing.Ending || s.Params["when"] == "throughout"
		})
		kinds := campaign.KindsOf(repeated)
		if len(kinds) == 0 || len(kinds) > 3 {
			t.Fatalf("a run repeats %v", kinds)
		}
		combinations[fmt.Sprint(kinds)] = true
		rounds += len(repeated) / len(kinds)
	}
	if len(combinations) < 96 || rounds < 10*runs {
		t.Errorf("%d runs have %d combinations and %d rounds", runs, len(combinations), rounds)
	}
}

func TestFixedTimingRulesOutFocusedRuns(t *testing.T) {
	for setting, want := range map[string]bool{"nodes": true, "fault-interval": false} {
		if got := (Space{Fixed: fixing(setting)}).allowsFocusedRuns(); got != want {
			t.Errorf("with --%s: got %v, want %v", setting, got, want)
		}
	}
}

func TestFocusedRunsDisplaceNoOutage(t *testing.T) {
	s, outages := Search{Space: defaultSpace(t, "raftkv", false)}, 0
	s.Space.Fixed = fixing("nodes") // a single node has no partitions
	isOutage := func(step nemesis.Step) bool { return step.For >= shortestOutage }
	for n := range focusedOneIn * outagePeriod {
		if plan := s.nthRandomRun(n, false).Plan; slices.ContainsFunc(plan.Steps, isOutage) {
			outages++
		}
	}
	if outages != focusedOneIn {
		t.Errorf("got %d outages, want %d", outages, focusedOneIn)
	}
}
