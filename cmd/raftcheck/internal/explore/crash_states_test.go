package explore

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/internal/crashcheck"
	"github.com/raftcheck/raftcheck/internal/crashstate"
	"github.com/raftcheck/raftcheck/nemesis"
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
		if cfg, _ := space.Draw(1); cfg.CrashStates != c.want {
			t.Errorf("%s: got %q, want %q", c.name, cfg.CrashStates, c.want)
		}
	}
}

func runWith(s crashcheck.Summary) run.Result {
	return run.Result{Took: 10*time.Second + s.Took, CrashStates: crashcheck.Results{Summary: s}}
}

func TestSlowCrashStatesKeepToTheirShareOfASearch(t *testing.T) {
	var c CrashStates
	for range 200 {
		if c.isDue() {
			c.add(runWith(crashcheck.Summary{Recovered: 1, Took: 30 * time.Second}))
		} else {
			c.add(runWith(crashcheck.Summary{}))
		}
	}
	if share := c.spent.Seconds() / c.total.Seconds(); share < 0.18 || share > 0.22 {
		t.Errorf("crash states took %.2f of the time", share)
	}
}

func TestASearchGoesOnWithoutStatesThatCannotBeTested(t *testing.T) {
	var c CrashStates
	for range maxUntestableRuns {
		if !c.isDue() {
			t.Fatal("it gave up too early")
		}
		c.add(runWith(crashcheck.Summary{Untestable: "n1: it exits"}))
	}
	if c.isDue() || c.Untestable() == "" {
		t.Errorf("due: %v, reason %q", c.isDue(), c.Untestable())
	}
}

func TestLaterSearchesKnowWhichStatesWereTested(t *testing.T) {
	store := t.TempDir()
	for earlier := range 3 {
		var c CrashStates
		if err := c.load(store, "etcd"); err != nil || c.all[7] != earlier {
			t.Fatalf("after %d searches: got %v, %v", earlier, c.all, err)
		}
		c.add(runWith(crashcheck.Summary{Keys: []crashstate.Key{7}}))
		if err := c.save(store, "etcd"); err != nil {
			t.Fatal(err)
		}
	}
}
