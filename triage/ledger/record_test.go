package ledger

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

func TestPassesNeeded(t *testing.T) {
	for rate, want := range map[confidence.Rate][2]int{
		{Failed: 0, Runs: 10}:     {0, 0},
		{Failed: 1, Runs: 10}:     {138, 250},
		{Failed: 7, Runs: 10}:     {7, 23},
		{Failed: 1, Runs: 100}:    {1321, 1321},
		{Failed: 1, Runs: 999999}: {confidence.MaxRuns, confidence.MaxRuns},
		// After n failures in n runs, k more runs all pass with a probability of 1 in (n+k+1 choose k).
		{Failed: 1, Runs: 1}:   {19, 250},
		{Failed: 10, Runs: 10}: {3, 9},
		// A rate that is known to be a half.
		{Failed: 5000, Runs: 10000}: {8, 17},
	} {
		got := [2]int{Record{}.WithNewPlan(rate, nil).Needed,
			Record{Relapsed: true}.WithNewPlan(rate, nil).Needed}
		if got != want {
			t.Errorf("%v: got %v, want %v", rate, got, want)
		}
	}
}

func build(id string) Inputs { return Inputs{{Kind: runfacts.Build, Digest: id}} }

// replays returns a round in which a plan has failed in some runs of a build.
func replays(inputs Inputs, failed, runs int) (r Round) {
	r.AddRate(Plan, inputs, confidence.Rate{Failed: failed, Runs: runs})
	return r
}

func TestAPartialFixRaisesThePassesNeeded(t *testing.T) {
	for _, c := range []struct {
		why          string
		first        Round
		passes, want int
	}{
		{"it fails as often", replays(build("a"), 6, 6), 0, 4},
		{"its own rate counts", replays(build("a"), 60, 60), 2, 46},
		{"it may have been lucky", replays(build("a"), 5, 100), 59, ThreeNights},
		{"it clearly fails less often", replays(build("a"), 6, 6), 99, 1321},
	} {
		r := Record{}.With(c.first, "").With(replays(build("b"), 1, c.passes+1), "")
		if r.Needed != c.want {
			t.Errorf("%s: got %d passes, want %d", c.why, r.Needed, c.want)
		}
	}
}

func TestABuildWithTheBugIsNeverFixed(t *testing.T) {
	with := func(id string, kind runfacts.Kind, other string) Inputs {
		return append(build(id), runfacts.Input{Kind: kind, Digest: other})
	}
	for kind, isBuild := range map[runfacts.Kind]bool{runfacts.SystemFile: false,
		runfacts.Setup: false, runfacts.Client: false, runfacts.Upgrade: true, "image of proxy": true} {
		r := Record{}.With(replays(with("a", kind, "old"), 6, 6), "")
		changed := replays(with("a", kind, "new"), 0, 100)
		if got := r.Status(changed, "").IsFixed(); got != isBuild {
			t.Errorf("another %s: fixed is %t", kind, got)
		}
		if got := r.With(changed, "").Rate; got != r.Rate {
			t.Errorf("another %s changes the rate to %v", kind, got)
		}
		if !r.Status(replays(with("b", kind, "old"), 0, 4), "").IsFixed() {
			t.Errorf("another build with the same %s is not fixed", kind)
		}
	}
}

func TestTheOrderWithinARoundDoesNotMatter(t *testing.T) {
	results := []failure.Observation{failure.Shown, failure.Passed, failure.Passed,
		failure.Passed, failure.Inconclusive}
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var records [2]Record
		for range 1 + rng.IntN(5) {
			var round Round
			for range rng.IntN(6) {
				round = append(round, Entry{Result: results[rng.IntN(len(results))], Runs: 1 + rng.IntN(4),
					Source: Source(rng.IntN(3)), Inputs: build(fmt.Sprint(rng.IntN(6))),
					Setup: SearchSetup{"usual", time.Hour}})
			}
			var statuses [2]Status
			for i := range records {
				rng.Shuffle(len(round), reflect.Swapper(round))
				statuses[i], records[i] = records[i].Status(round, ""), records[i].With(round, "")
			}
			anyOrder := cmpopts.SortSlices(func(a, b runfacts.Input) bool { return a.Digest < b.Digest })
			if diff := cmp.Diff(statuses[0], statuses[1]) +
				cmp.Diff(records[0], records[1], anyOrder); diff != "" {
				t.Fatalf("seed %d:\n%s", seed, diff)
			}
		}
	}
}
