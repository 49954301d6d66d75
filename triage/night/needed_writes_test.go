package night

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

const (
	jobsDiffer  = "responses differ: jobs"
	afterFinish = jobsDiffer + " after finish"
)

// differing adds a run of the search in which the read jobs differs after some writes.
func (s *story) differing(tonight *Results, sent cause.Writes) *Run {
	r := s.searching(tonight, 1, true)[0]
	r.Name, r.Dir = fmt.Sprint(len(tonight.Runs)), fmt.Sprint(len(tonight.Runs))
	r.Problems = []failure.Problem{{Class: "responses differ", Message: "jobs", Sent: sent,
		Cause: cause.ParseID(jobsDiffer), Outcome: failure.Invalid}}
	return r
}

func planFor(name string) SavedPlan {
	return SavedPlan{System: "store", Failure: cause.ParseID(name), Record: ledger.Record{Needed: 3}}
}

// states returns the state of each failure of a night, by its title.
func states(tonight *Results) map[string]State {
	AssignRuns(tonight)
	all := map[string]State{}
	for _, f := range tonight.Failures() {
		all[f.Title.String()] = f.State
	}
	return all
}

func TestEachBugOfAReadBecomesOneFailure(t *testing.T) {
	for seed := range uint64(50) {
		rng, s := rand.New(rand.NewPCG(seed, 0)), &story{}
		bugs := []cause.Writes{"a", "b, c", "c, d"}[:1+rng.IntN(3)]
		tonight, want := s.begin(false), map[string]State{}
		for _, needs := range bugs {
			want[jobsDiffer+" after "+string(needs)] = ""
			for _, other := range []string{"a", "b", "c", "d", "e"} {
				s.differing(tonight, cause.NewWrites(append(needs.Names(), other)...))
			}
		}
		rng.Shuffle(len(tonight.Runs), func(i, j int) {
			tonight.Runs[i], tonight.Runs[j] = tonight.Runs[j], tonight.Runs[i]
		})
		for range bugs { // shrink the failure that has no plan
			all := tonight.Failures()
			f := all[slices.IndexFunc(all, tonight.NeedsPlan)]
			f.Needs = bugs[slices.IndexFunc(bugs, f.Sent.Includes)]
			tonight.Plans = append(tonight.Plans, planFor(f.Title.String()))
			Rename(&tonight.Plans, planFor(f.Title.String()), f.Failure())
			AssignRuns(tonight)
		}
		if diff := cmp.Diff(states(tonight), want); diff != "" {
			t.Fatalf("seed %d (-got +want):\n%s", seed, diff)
		}
	}
}

// secondNight returns the night after the night that has opened a failure.
func secondNight(name string) (*story, *Results) {
	s := &story{}
	first := s.begin(false)
	s.differing(first, "claim, finish")
	first.Plans = []SavedPlan{planFor(name)}
	AssignRuns(first)
	s.end(first)
	tonight := s.begin(false)
	s.differing(tonight, "claim, finish")
	return s, tonight
}

func TestAFailureThatIsShrunkOnALaterNightIsNotNew(t *testing.T) {
	s, tonight := secondNight(jobsDiffer)
	s.failures.Record(tonight)
	Rename(&tonight.Plans, tonight.Plans[0], cause.ParseID(afterFinish))
	if got := states(tonight); !cmp.Equal(got, map[string]State{afterFinish: Still}) {
		t.Errorf("got %v", got)
	}
	if s.end(tonight); len(s.failures.Open) != 1 ||
		s.failures.Open[0].Failure.String() != afterFinish {
		t.Errorf("the open failures are %+v", s.failures.Open)
	}
	third := s.begin(false)
	s.differing(third, "claim")
	want := map[string]State{afterFinish: Unseen, jobsDiffer: New}
	if got := states(third); !cmp.Equal(got, want) {
		t.Errorf("after a run without the write, got %v", got)
	}
}

func TestASecondBugOfAReadOutlastsTheFixOfTheFirst(t *testing.T) {
	s, tonight := secondNight(afterFinish)
	for _, r := range s.passing(tonight, 3).runs()[2:] {
		r.PlanOf = cause.ParseID(afterFinish)
	}
	if got := states(tonight); !cmp.Equal(got, map[string]State{afterFinish: Fixed, jobsDiffer: New}) {
		t.Errorf("got %v", got)
	}
}

func TestAShardsStoryReplacesTheUnshrunkPlanOfAnotherShard(t *testing.T) {
	for sent, want := range map[cause.Writes]int{"claim, finish": 1, "claim": 2} {
		s, plain := &story{}, planFor(jobsDiffer)
		merged := s.begin(false)
		s.differing(merged, "finish")
		s.differing(merged, sent)
		merged.Plans = []SavedPlan{plain}
		Rename(&merged.Plans, plain, cause.ParseID(afterFinish))
		merged.Plans = append(merged.Plans, plain)
		if merged.Plans = merged.ChoosePlans(); len(merged.Plans) != want || len(states(merged)) != want {
			t.Errorf("after %s: got the plans %+v, want %d", sent, merged.Plans, want)
		}
	}
}
