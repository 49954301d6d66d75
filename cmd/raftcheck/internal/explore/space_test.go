package explore

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/raftkv"
	"github.com/raftcheck/raftcheck/nemesis"
)

func testSpace() Space {
	base := config.Default()
	base.Seed, base.TimeLimit = 7, 5*time.Second
	return Space{Base: base, Faults: nemesis.Faults(), Workloads: []string{"register", "set"},
		Quick: map[string]string{"args": "--fast"}}
}

func isExtra(fault string) bool { return strings.Contains(fault, "when=") }

func TestTheSameSpaceDrawsTheSameRuns(t *testing.T) {
	for n := range 50 {
		if diff := cmp.Diff(testSpace().Draw(n), testSpace().Draw(n)); diff != "" {
			t.Fatal(diff)
		}
	}
}

func TestDrawnRunsAreValidAndVaried(t *testing.T) {
	seen, longTimeouts := map[string]int{}, 0
	s := testSpace()
	for n := range 400 {
		c := s.Draw(n)
		if err := c.Validate(); err != nil {
			t.Fatalf("run %d: %v", n, err)
		}
		for _, f := range c.Faults {
			seen[f]++
		}
		if _, err := nemesis.Select(c.Faults, c.Nodes); err != nil {
			t.Errorf("run %d: %v", n, err)
		}
		c.Faults = slices.DeleteFunc(c.Faults, isExtra)
		long := c.TimeLimit > s.Base.TimeLimit && c.LongFault == 0
		if c.LongFault > s.Base.TimeLimit {
			seen["short faults during a long one"]++
		}
		if len(c.Faults) < 2 && !long || c.OnEvents > 0 && c.Overlap < 2 {
			t.Errorf("run %d has the faults %v, %d at once, %v on events", n, c.Faults, c.Overlap,
				c.OnEvents)
		}
		if long {
			seen["one long fault"]++
			if len(c.Faults) != 1 || c.FaultDuration < s.Base.TimeLimit {
				t.Errorf("run %d: %v for %v", n, c.Faults, c.FaultDuration)
			}
			if c.OpTimeout > s.Base.OpTimeout {
				longTimeouts++
			}
		}
		seen[c.Workload]++
		seen["every "+c.FaultInterval.String()]++
		seen[c.Concurrency+" clients"]++
		if len(c.SystemOptions) > 0 {
			seen["quick"]++
		}
		if c.OnEvents > 0 {
			seen["on events"]++
		}
	}
	for _, what := range []string{"register", "set", "every 300ms", "every 2s", "quick", "on events",
		"10n clients", "one long fault", "short faults during a long one",
		"kill-all:for=20ms:when=last"} {
		if seen[what] < 30 {
			t.Errorf("%q in %d of 400 runs", what, seen[what])
		}
	}
	if longTimeouts < 10 {
		t.Errorf("clients wait longer in %d runs", longTimeouts)
	}
}

// TestLongOutagesAreDrawnOccasionally also checks that clients keep working after the outage for
// longer than a cluster may take to recover.
func TestLongOutagesAreDrawnOccasionally(t *testing.T) {
	s, outages := testSpace(), 0
	for n := range 400 {
		c := s.Draw(n)
		faults := slices.DeleteFunc(c.Faults, isExtra)
		if !slices.Equal(faults, []string{"partition-all"}) || c.TimeLimit < 30*time.Second {
			continue
		}
		outages++
		longest := c.FaultDuration * 5 / 4
		if c.FaultDuration*3/4 < 25*time.Second || c.TimeLimit-longest < 5*time.Second {
			t.Errorf("run %d: an outage of %v within %v", n, c.FaultDuration, c.TimeLimit)
		}
	}
	if outages != 5 {
		t.Errorf("%d outages in 400 runs, want 5", outages)
	}
}

// TestEveryFaultIsDrawnSoon expects each fault within two rounds; rounds make up half of the
// runs.
func TestEveryFaultIsDrawnSoon(t *testing.T) {
	s := testSpace()
	s.Fixed = func(setting string) bool { return setting == "nodes" }
	s.Base.Nodes = 5
	missing := map[string]bool{}
	for _, f := range s.Faults {
		missing[f.Name()] = nemesis.Fits(f, 5)
	}
	for n := range 4 * (len(s.Faults)/faultsPerDeal + 1) {
		for _, name := range s.Draw(n).Faults {
			delete(missing, name)
		}
	}
	for name, fits := range missing {
		if fits {
			t.Errorf("%s was never drawn", name)
		}
	}
}

func TestAVariantHasItsOwnFaults(t *testing.T) {
	s := testSpace()
	own := []string{"membership-add", "membership-remove", "kill"}
	only := func(f nemesis.Fault) bool { return slices.Contains(own, f.Name()) }
	s.Variants = []Variant{{Options: map[string]string{"members": "change"},
		Faults: slices.DeleteFunc(nemesis.Faults(), func(f nemesis.Fault) bool { return !only(f) })}}
	s.Faults = slices.DeleteFunc(s.Faults, only)
	varied := 0
	for n := range 1000 {
		c := s.Draw(n)
		variant := c.SystemOptions["members"] != ""
		if variant {
			varied++
		}
		for _, name := range c.Faults {
			if slices.Contains(own, name) != variant {
				t.Errorf("run %d with the options %v has %s", n, c.SystemOptions, name)
			}
		}
	}
	if varied < 150 {
		t.Errorf("%d runs of the variant", varied)
	}
}

func TestMembershipFaultsUseTheMembershipWorkload(t *testing.T) {
	s := testSpace()
	s.Workloads = []string{"membership"}
	seen := map[string]int{}
	for n := range 200 {
		c := s.Draw(n)
		changes := slices.ContainsFunc(c.Faults, func(f string) bool {
			return strings.Contains(f, "membership") && f != "membership-transfer"
		})
		if changes != (c.Workload == "membership") {
			t.Errorf("run %d: %s under %v", n, c.Workload, c.Faults)
		}
		seen[c.Workload]++
	}
	if seen["membership"] == 0 || seen["register"] == 0 {
		t.Errorf("drawn: %v", seen)
	}
}

func TestFixedSettingsAreKept(t *testing.T) {
	s := testSpace()
	s.Base.Workload, s.Base.Nodes = "bank", 7
	s.Base.FaultInterval = 700 * time.Millisecond
	s.Fixed = func(setting string) bool {
		return slices.Contains([]string{"workload", "nodes", "fault-interval"}, setting)
	}
	for n := range 50 {
		c := s.Draw(n)
		if err := c.Validate(); err != nil || c.Workload != "bank" || c.Nodes != 7 ||
			c.FaultInterval != s.Base.FaultInterval {
			t.Fatalf("run %d has the workload %s, %d nodes, and a fault each %v: %v", n, c.Workload,
				c.Nodes, c.FaultInterval, err)
		}
	}
}

func TestLargeValuesFitIntoTheLogOfATracedNode(t *testing.T) {
	// mostWritten returns the most MiB of values that a random run or a run with scenarios may write.
	mostWritten := func(s Space) (random, inScenarios float64) {
		written := func(c config.Config, lasts time.Duration) float64 {
			return float64(c.Load.ValueBytes) * c.Rate * lasts.Seconds() / (1 << 20)
		}
		var scenarios Scenarios
		for n := range 100 {
			c := s.Draw(n)
			random = max(random, written(c, c.TimeLimit))
			c, _ = scenarios.draw(s)
			inScenarios = max(inScenarios, written(c, 15*time.Second))
		}
		return random, inScenarios
	}
	s := testSpace()
	if random, inScenarios := mostWritten(s); min(random, inScenarios) <= 100 {
		t.Errorf("without a trace, runs write up to %.0f and %.0f MiB; want more than 100",
			random, inScenarios)
	}
	s.System = raftkv.System{}
	random, inScenarios := mostWritten(s)
	if min(random, inScenarios) <= 25 || max(random, inScenarios) > 50 {
		t.Errorf("with a trace, runs write up to %.0f and %.0f MiB; want 25 to 50",
			random, inScenarios)
	}
}

func TestDroppedFaultsAreNotDrawn(t *testing.T) {
	for kept, want := range map[string]string{"kill": "kill", "": "none"} {
		s := testSpace()
		s.Variants = []Variant{{Faults: s.Faults}}
		s.DropFaults(func(f nemesis.Fault) bool { return f.Name() != kept })
		for n := range 100 {
			c := s.Draw(n)
			if err := c.Validate(); err != nil || !slices.Equal(c.Faults, []string{want}) {
				t.Fatalf("run %d has the faults %q (error %v), want %s", n, c.Faults, err, want)
			}
		}
	}
}

// Otherwise raftcheck test refuses the command that repeats a run.
func TestDrawnSettingsFitEachFixedOne(t *testing.T) {
	for _, fixed := range append([]string{"event", "nodes", "op-timeout"}, longRunSettings...) {
		s := testSpace()
		s.Base.OnEvents, s.Base.Event = OnEvents, "leader_changed"
		s.Fixed = func(setting string) bool { return setting == fixed }
		for n := range 200 {
			if err := s.Draw(n).Validate(); err != nil {
				t.Fatalf("with a fixed %s, run %d: %v", fixed, n, err)
			}
		}
	}
}

func TestEachRunOfAVariantTestsWhatOnlyItCan(t *testing.T) {
	s := testSpace()
	s.Variants = []Variant{
		{Options: map[string]string{"members": "change"}, Faults: s.Faults},
		{Options: map[string]string{"alone": "yes"}, Faults: s.Faults, Nodes: 1},
	}
	s.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f nemesis.Fault) bool {
		return f.Family() == "membership"
	})
	s.Fixed = func(setting string) bool { return setting == "time-limit" } // no outages
	single := 0
	for n := range 200 {
		c := s.Draw(n)
		if c.SystemOptions["members"] != "" && !strings.HasPrefix(c.Faults[0], "membership") {
			t.Errorf("run %d may change the members, but has the faults %v", n, c.Faults)
		}
		if (c.SystemOptions["alone"] != "") != (c.Nodes == 1) {
			t.Errorf("run %d with the options %v has %d nodes", n, c.SystemOptions, c.Nodes)
		}
		if c.Nodes == 1 {
			single++
		}
	}
	if single < 20 {
		t.Errorf("%d of 200 runs have a single node", single)
	}
}

func TestNoFaultWaitsForSyncsThatCannotBeSeen(t *testing.T) {
	s := testSpace()
	s.Events = []string{"snapshot", "disk_sync"}
	if got := s.events(); !slices.Equal(got, s.Events) {
		t.Errorf("got %v, want all events", got)
	}
	s.DropFaults(func(f nemesis.Fault) bool { return f.Family() == "disk" })
	if got := s.events(); !slices.Equal(got, []string{"snapshot"}) {
		t.Errorf("without faults of disks: got %v", got)
	}
}
