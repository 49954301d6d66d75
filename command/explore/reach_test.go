package explore

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// TestKnownBugsAreWithinReach counts the runs that have the ingredients of each real bug that a
// search hardly finds. It stops when it has seen enough of them, or after 100,000 runs. With
// RAFTCHECK_LONG=1, RAFTCHECK_DRAWS=100000 and -v, it generates all runs and prints the shares.
func TestKnownBugsAreWithinReach(t *testing.T) {
	testenv.SkipUnlessLong(t)
	const maxRuns = 100_000
	minRuns, err := strconv.Atoi(cmp.Or(os.Getenv("RAFTCHECK_DRAWS"), "1000"))
	if err != nil {
		t.Fatal(err)
	}
	bySearch := map[string][]ingredients{}
	for _, b := range slices.Concat(ingredientsOfEtcd(), ingredientsOfOtherStores()) {
		search := fmt.Sprint(b.system, b.upgrade)
		bySearch[search] = append(bySearch[search], b)
	}
	for _, bugs := range bySearch {
		space, runs, hits := defaultSpace(t, bugs[0].system, bugs[0].upgrade), 0, map[string]int{}
		percent := func(b ingredients) float64 { return 100 * float64(hits[b.bug]) / float64(runs) }
		isRare := func(b ingredients) bool { return percent(b) < b.percent }
		needsMore := func() bool {
			return runs < minRuns || runs < maxRuns && slices.ContainsFunc(bugs, isRare)
		}
		for ; needsMore(); runs++ {
			in := space.Generate(runs)
			cfg, plan := in.Config, in.Schedule
			for _, b := range bugs {
				if b.in(generatedRun{cfg, plan.Steps}) {
					hits[b.bug]++
				}
			}
		}
		for _, b := range bugs {
			t.Logf("%-20s %6.3f %% of %d runs", b.bug, percent(b), runs)
			if isRare(b) {
				t.Errorf("%s: want its ingredients in at least %v %% of the runs", b.bug, b.percent)
			}
		}
	}
}

// defaultSpace returns the space of a search without flags. It resolves each set of options once.
func defaultSpace(t *testing.T, system string, upgrade bool) Space {
	t.Helper()
	cfg := Defaults(config.Default())
	cfg.System, cfg.Seed = system, 1
	if upgrade {
		cfg.UpgradeTo = "store:next"
	}
	space, err := SpaceOf(catalog.Catalog{}, cfg, func(string) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	configure, resolved := space.configure, map[string]configuredSystem{}
	space.configure = func(options map[string]string) (configuredSystem, error) {
		key := fmt.Sprint(options)
		if resolved[key].system == nil {
			if resolved[key], err = configure(options); err != nil {
				t.Fatal(err)
			}
		}
		return resolved[key], nil
	}
	return space
}
