package followup

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// tournamentOf returns a tournament in which each entrant has a single fault.
func tournamentOf(faults ...string) *Tournament {
	r := &Tournament{repeatFor: 10 * time.Second, focused: &campaign.Plan{}}
	for _, fault := range faults {
		r.add(1, 0, []run.Plan{focus.Repeat(config.Config{}, []nemesis.Step{{Fault: fault}}, 0, 0)})
	}
	return r
}

func anyEntrant(*Entrant) bool { return true }

func TestATournamentFindsTheMostFailuresPerSecond(t *testing.T) {
	seconds := map[string]time.Duration{"a": 10, "b": 10, "slow": 100}
	// Every nth run of a candidate fails, beginning with the first.
	for want, everyNth := range map[string]map[string]int{
		"a": {"a": 2, "slow": 1}, "b": {"a": 8, "b": 3}, "slow": {"slow": 1}, "": {},
	} {
		r := tournamentOf("slow", "a", "b", "b")
		for !r.IsDecided() && !r.IsFruitless() && r.runsBegun < 1000 {
			e := r.Next(anyEntrant)
			if n := everyNth[e.Outline()]; n > 0 && e.Ended%n == 0 {
				e.Failures++
			}
			e.Ended++
			e.took += seconds[e.Outline()] * time.Second
		}
		got := ""
		if best := r.Best(); best != nil {
			got = best.Outline()
		}
		if got != want || r.runsBegun > 60 || len(r.Entrants) != 3 {
			t.Errorf("%v: %q won among %d after %d runs, want %q", everyNth, got, len(r.Entrants),
				r.runsBegun, want)
		}
	}
}

func TestAFaultThatFailedRunsShareIsTriedEarly(t *testing.T) {
	r := tournamentOf("a", "b", "c", "d", "shared")
	r.failedRuns, r.recentFaults = 2, map[string]int{"d": 1, "shared": 2}
	for range seededEntrants {
		r.Next(anyEntrant)
	}
	if got := r.Next(anyEntrant).Outline(); got != "shared" {
		t.Errorf("got %q, want the shared fault", got)
	}
}

func TestPartsRunSoonAlthoughTheWholePlanFails(t *testing.T) {
	r := tournamentOf()
	for _, n := range []int{20, 1, 2, 3} {
		r.Enter(focus.Repeat(config.Config{}, make([]nemesis.Step, n), 0, 0), failure.Target{})
	}
	var got []int
	for range 4 {
		e := r.Next(anyEntrant)
		if e.Ended++; len(e.Steps()) == 20 {
			e.Failures++
		}
		got = append(got, len(e.Steps()))
	}
	if want := []int{20, 1, 2, 20}; !slices.Equal(got, want) {
		t.Errorf("the runs had %v faults, want %v", got, want)
	}
}
