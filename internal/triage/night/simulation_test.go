package night

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

const (
	bug = "stale read"
	// runsOfPlans is what an hour at 14 s a run leaves for saved plans, beside search and controls.
	runsOfPlans = 100
	// firstReplays is how often the plan of a new failure is replayed.
	firstReplays = 10
)

// story is the nights of a suite, each with a new build. No search finds the failure again, so only
// its saved plan can keep it open.
type story struct {
	rng      *rand.Rand
	failures OpenFailures
	earlier  []Night
	number   int
}

// runOf returns a run of tonight's build.
func (s *story) runOf(group string, fails bool) *Run {
	r := &Run{Group: group, System: "store", Outcome: failure.Valid, Observed: failure.Passed,
		Inputs: []runfacts.Input{{Kind: runfacts.Build, Digest: fmt.Sprint("build ", s.number)}}}
	if fails {
		r.Name, r.Dir, r.Outcome, r.Observed = group, group, failure.Invalid, failure.Shown
		r.Problems = []failure.Problem{{Checker: "linearizability", Class: bug, Outcome: failure.Invalid}}
	}
	return r
}

// begin begins a night, whose search fails if found is set.
func (s *story) begin(found bool) *Results {
	s.number++
	search := s.runOf("search", found)
	search.Search, search.Observed = true, ""
	return &Results{Began: time.Date(2030, 1, s.number, 0, 0, 0, 0, time.UTC), Took: time.Hour,
		Runs: []*Run{search}, Nights: s.earlier, Plans: slices.Clone(s.failures.Open)}
}

func (s *story) end(tonight *Results) {
	s.failures.Record(tonight)
	s.earlier = tonight.HandOn().Nights
}

// newStory returns a story whose first night has found a bug that fails a share of its plan's runs.
func newStory(seed uint64, share float64) *story {
	s := &story{rng: rand.New(rand.NewPCG(seed, 1))}
	rate := confidence.Rate{Runs: firstReplays}
	for range firstReplays {
		if s.rng.Float64() < share {
			rate.Failed++
		}
	}
	if rate.Failed == 0 { // the run that found it counts
		rate = confidence.Rate{Failed: 1, Runs: firstReplays + 1}
	}
	tonight := s.begin(true)
	tonight.Plans = []SavedPlan{{System: "store", Failure: bug, Rate: rate,
		Needed: rate.PassesNeeded()}}
	s.end(tonight)
	return s
}

// closesWithin runs nights in which a share of the plan's runs fail, and reports whether the
// failure is called fixed.
func (s *story) closesWithin(nights int, share float64) bool {
	for ; nights > 0 && len(s.failures.Open) > 0; nights-- {
		tonight := s.begin(false)
		for range min(tonight.RunsWanted(tonight.Plans[0]), runsOfPlans) {
			r := s.runOf("plan", s.rng.Float64() < share)
			if r.PlanOf, tonight.Runs = bug, append(tonight.Runs, r); r.Outcome == failure.Invalid {
				break
			}
		}
		s.end(tonight)
	}
	return len(s.failures.Open) == 0
}

// TestSimulatedNights measures how often nights are wrong about a fix, and checks the table in the
// manual.
func TestSimulatedNights(t *testing.T) {
	testenv.SkipUnlessLong(t)
	manual, err := os.ReadFile("../../../docs/CI.md")
	if err != nil {
		t.Fatal(err)
	}
	const stories = 500
	for _, percent := range []float64{5, 10, 30} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			t.Parallel()
			var wrongly, rightly float64
			for seed := range uint64(stories) {
				share := percent / 100
				if newStory(seed, share).closesWithin(30, share) {
					wrongly += 100.0 / stories
				}
				s := newStory(seed, share)
				s.closesWithin(int(seed%10), share) // the fix takes up to nine days
				if s.closesWithin(3, 0) {
					rightly += 100.0 / stories
				}
			}
			row := fmt.Sprintf("| %.0f %% | %.1f %% | %.1f %% |", percent, wrongly, rightly)
			if wrongly > 2 || rightly < 90 {
				t.Errorf("outside the limits: %s", row)
			}
			if !strings.Contains(string(manual), row) {
				t.Errorf("docs/CI.md lacks the row\n%s", row)
			}
		})
	}
}
