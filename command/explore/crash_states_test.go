package explore

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

func TestASearchTestsTheCrashesThatItsFaultsMayCause(t *testing.T) {
	without := func(names ...string) func(*Space) {
		return func(s *Space) {
			s.DropFaults(func(f nemesis.Fault) bool { return slices.Contains(names, f.Name()) })
		}
	}
	for _, c := range []struct {
		name   string
		change func(*Space)
		want   string
	}{
		{"by default", without(), "all"},
		{"without power failures", without("disk-power"), "kill"},
		{"without disks", without("disk-power", "disk-slow"), ""},
		{"with node health waived", func(s *Space) { s.Base.Waive = []string{"node-health"} }, ""},
		{"turned off", func(s *Space) { s.Base.CrashStates = "none" }, "none"},
	} {
		space := defaultSpace(t, "raftkv", false)
		c.change(&space)
		if cfg := space.Generate(1).Config; cfg.CrashStates != c.want {
			t.Errorf("%s: got %q, want %q", c.name, cfg.CrashStates, c.want)
		}
	}
}

// runWith returns the arguments of [CrashStates.add] for a run that works for 10 s.
func runWith(s crashstate.Summary) (run.Result, func(...timing.Phase) time.Duration) {
	return run.Result{CrashStates: crashstate.Results{Summary: s}, Phases: []timing.Phase{
		{Name: "work", Took: 10 * time.Second},
		{Name: timing.CrashStatesPhase, Took: s.Took},
	}}, new(Search).cost
}

func TestCrashStatesGetLessWhenTheyStopBeingNew(t *testing.T) {
	const runs = 500
	for distinctKeys, want := range map[int]float64{runs: newStatesShare, 1: oldStatesShare} {
		var c CrashStates
		var spent time.Duration
		for n := range runs {
			var s crashstate.Summary
			if c.isDue() {
				s = crashstate.Summary{Recovered: 1, Took: 10 * time.Second,
					Keys: []crashstate.Key{crashstate.Key(n % distinctKeys)}}
			}
			spent += s.Took
			c.add(runWith(s))
		}
		if got := spent.Seconds() / (spent.Seconds() + 10*runs); math.Abs(got-want) > 0.01 {
			t.Errorf("%d distinct states took %.2f of the time, want %v", distinctKeys, got, want)
		}
	}
}

func TestASearchGoesOnWithoutStatesThatCannotBeTested(t *testing.T) {
	var c CrashStates
	for range maxUntestableRuns {
		if !c.isDue() {
			t.Fatal("it gave up too early")
		}
		c.add(runWith(crashstate.Summary{Untestable: "n1: it exits"}))
	}
	if c.isDue() || c.Untestable() == "" {
		t.Errorf("due: %v, reason %q", c.isDue(), c.Untestable())
	}
}

func TestLaterSearchesKnowWhichStatesWereTested(t *testing.T) {
	store := t.TempDir()
	for earlier := range 3 {
		var c CrashStates
		if err := c.load(store, "etcd"); err != nil || c.triedEver[7] != earlier {
			t.Fatalf("after %d searches: got %v, %v", earlier, c.triedEver, err)
		}
		c.add(runWith(crashstate.Summary{Keys: []crashstate.Key{7}}))
		if err := c.save(store, "etcd"); err != nil {
			t.Fatal(err)
		}
	}
}
