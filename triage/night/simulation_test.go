package night

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

const (
	bug = "stale read"
	// runsOfPlans is what an hour at 14 s a run leaves for saved plans, beside search and controls.
	runsOfPlans = 100
	// firstReplays is how often the plan of a new failure is replayed.
	firstReplays = 10
)

// story is the nights of a suite, each with a new build. Unless searchRuns is set, no search finds
// the failure again, so only its saved plan can keep it open.
type story struct {
	rng      *rand.Rand
	failures OpenFailures
	earlier  []Night
	number   int
	// Each search makes searchRuns runs. searchShare of them fail on a build with the bug.
	searchRuns  int
	searchShare float64
}

// runOf returns a run of tonight's build.
func (s *story) runOf(group string, fails bool) Run {
	r := Run{Group: group, System: "store", Outcome: failure.Valid, Observed: failure.Passed,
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
		Runs: []Run{search}, Nights: s.earlier, Plans: slices.Clone(s.failures.Open)}
}

var usualSearch = ledger.SearchSetup{Digest: "usual", Budget: time.Hour}

// searching adds runs of the usual search, and returns them.
func (s *story) searching(tonight *Results, runs int, fail bool) []*Run {
	for range runs {
		r := s.runOf("search", fail)
		r.Search, r.SearchSetup, r.Observed = true, usualSearch, ""
		tonight.Runs = append(tonight.Runs, r)
	}
	return tonight.runs()[len(tonight.Runs)-runs:]
}

// failedSearchRuns returns how many runs of a search fail on a build with the bug.
func (s *story) failedSearchRuns() (failed int) {
	for range s.searchRuns {
		if s.rng.Float64() < s.searchShare {
			failed++
		}
	}
	return failed
}

// replaysBefore returns how many replays a night wants before a search with this setup.
func replaysBefore(tonight Results, setup ledger.SearchSetup) int {
	tonight.Runs = []Run{{Group: "search", System: "store", Search: true, SearchSetup: setup}}
	return tonight.RunsWanted(tonight.Plans[0])
}

func (s *story) end(tonight *Results) {
	s.failures.Record(tonight)
	s.earlier = tonight.HandOn().Nights
}

// newStory returns a story whose first night has found a bug that fails a share of its plan's runs.
func newStory(seed uint64, share float64) *story { return new(story).find(seed, share) }

// find runs the first night that shows the bug.
func (s *story) find(seed uint64, share float64) *story {
	s.rng = rand.New(rand.NewPCG(seed, 1))
	rate := confidence.Rate{Runs: firstReplays}
	for range firstReplays {
		if s.rng.Float64() < share {
			rate.Failed++
		}
	}
	if rate.Failed == 0 { // the run that found it counts
		rate = confidence.Rate{Failed: 1, Runs: firstReplays + 1}
	}
	tonight, failed := s.begin(true), 0
	for s.searchRuns > 0 && failed == 0 {
		failed = s.failedSearchRuns()
	}
	s.searching(tonight, failed, true)
	s.searching(tonight, s.searchRuns-failed, false)
	tonight.Plans = []SavedPlan{{System: "store", Failure: cause.ParseID(bug),
		Record: ledger.Record{Rate: rate,
			Needed: rate.PassesNeeded()}}}
	s.end(tonight)
	return s
}

// closesWithin runs nights in which a share of the plan's runs fail, and reports whether the
// failure is called fixed.
func (s *story) closesWithin(nights int, share float64) bool {
	for ; nights > 0 && len(s.failures.Open) > 0; nights-- {
		tonight := s.begin(false)
		for range min(replaysBefore(*tonight, usualSearch), runsOfPlans) {
			r := s.runOf("plan", s.rng.Float64() < share)
			r.PlanOf = cause.ParseID(bug)
			if tonight.Runs = append(tonight.Runs, r); r.Outcome == failure.Invalid {
				break
			}
		}
		failed := 0
		if share > 0 {
			failed = s.failedSearchRuns()
		}
		s.searching(tonight, failed, true)
		s.searching(tonight, s.searchRuns-failed, false)
		s.end(tonight)
	}
	return len(s.failures.Open) == 0
}

// TestSimulatedNights measures how often nights are wrong about a fix, and checks the table in the
// manual.
func TestSimulatedNights(t *testing.T) {
	testenv.SkipUnlessLong(t)
	manual, err := os.ReadFile("../../docs/RESULTS.md")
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
				t.Errorf("docs/RESULTS.md lacks the row\n%s", row)
			}
		})
	}
}

// TestSimulatedSearches is [TestSimulatedNights] for bugs that the search shows too. Without a fix,
// the later searches show the bug as often as the first, or half as often.
func TestSimulatedSearches(t *testing.T) {
	testenv.SkipUnlessLong(t)
	manual, err := os.ReadFile("../../docs/RESULTS.md")
	if err != nil {
		t.Fatal(err)
	}
	const stories, searchRuns = 200, 150
	for _, percent := range []struct{ plan, search float64 }{{5, 0.5}, {5, 2}, {1, 5}, {1, 10}} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			t.Parallel()
			var wrongly, halved, rightly float64
			for seed := range uint64(stories) {
				share := percent.plan / 100
				found := func() *story {
					s := &story{searchRuns: searchRuns, searchShare: percent.search / 100}
					return s.find(seed, share)
				}
				if found().closesWithin(30, share) {
					wrongly += 100.0 / stories
				}
				s := found()
				if s.searchShare /= 2; s.closesWithin(30, share) {
					halved += 100.0 / stories
				}
				s = found()
				s.closesWithin(int(seed%10), share)
				if s.closesWithin(3, 0) {
					rightly += 100.0 / stories
				}
			}
			row := fmt.Sprintf("| %v %% | %v %% | %.1f %% | %.1f %% | %.1f %% |", percent.plan,
				percent.search, wrongly, halved, rightly)
			if max(wrongly, halved) > 2 || rightly < 90 {
				t.Errorf("outside the limits: %s", row)
			}
			if !strings.Contains(string(manual), row) {
				t.Errorf("docs/RESULTS.md lacks the row\n%s", row)
			}
		})
	}
}
