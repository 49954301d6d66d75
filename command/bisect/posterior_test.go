package bisect

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// simulate searches n revisions of which those from first on fail at a rate, and returns the
// suspects and the number of runs.
func simulate(rng *rand.Rand, n, first int, rate float64, skip map[int]bool) (from, to, runs int) {
	s := make(Search, n)
	for i := range s {
		s[i] = &Revision{}
	}
	for runs = 1; runs < 100_000; runs++ {
		i := s.Next()
		if skip[i] {
			s[i].Skipped = true
			continue
		}
		if i >= first && rng.Float64() < rate {
			s[i].Failed++
		} else {
			s[i].Passed++
		}
		var p float64
		if from, to, p = s.Suspects(); p >= requiredProbability {
			break
		}
	}
	return from, to, runs
}

func TestTheRightRevisionIsNamed(t *testing.T) {
	const times = 100
	for _, rate := range []float64{0.05, 0.2, 1} {
		t.Run(fmt.Sprintf("%.0f %% of the runs fail", 100*rate), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(1, 2))
			right, runs := 0, 0
			for range times {
				n := 2 + rng.IntN(60)
				first := rng.IntN(n)
				from, to, took := simulate(rng, n, first, rate, nil)
				runs += took
				if from == first && to == first {
					right++
				}
			}
			t.Logf("%d of %d right, %d runs each", right, times, runs/times)
			if right*100 < times*95 {
				t.Errorf("%d of %d right, want 95 %%", right, times)
			}
		})
	}
}

// Revisions that cannot be run share the blame with the one after them.
func TestRevisionsThatDoNotBuildAreSkipped(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	skip := map[int]bool{11: true, 12: true, 13: true}
	for first, want := range map[int][2]int{12: {11, 14}, 14: {11, 14}, 15: {15, 15}, 10: {10, 10}} {
		if from, to, _ := simulate(rng, 30, first, 1, skip); from != want[0] || to != want[1] {
			t.Errorf("first bad %d: named %d to %d, want %v", first, from, to, want)
		}
	}
}

func TestAlwaysFailingIsPlainBinarySearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	if _, _, runs := simulate(rng, 1000, 617, 1, nil); runs > 40 {
		t.Errorf("%d runs for 1000 revisions that always fail", runs)
	}
}
