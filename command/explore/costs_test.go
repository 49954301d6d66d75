package explore

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

func TestExpensiveIngredientsKeepToTheirShares(t *testing.T) {
	s := Search{Space: testSpace()}
	var total float64
	var with [featureCount]float64
	var inProgress []func()
	for n := range 400 {
		set, cost := s.affordableSpace().featuresOf(s.nthRandomRun(n, false)), time.Second
		for _, has := range set {
			if has {
				cost *= 2
			}
		}
		for i, has := range set {
			if has {
				with[i] += cost.Seconds()
			}
		}
		total += cost.Seconds()
		ended := s.costs.trackRun(set)
		if inProgress = append(inProgress, func() { ended(cost) }); len(inProgress) > 5 {
			inProgress[0]()
			inProgress = inProgress[1:]
		}
	}
	for i, want := range maxCostShare {
		if got := with[i] / total; got < want-0.05 || got > want+0.05 {
			t.Errorf("ingredient %d got %.2f of the cost, want %v", i, got, want)
		}
	}
}

func TestOmittedIngredientsAreLeftOutUnlessTheUserAsksForThem(t *testing.T) {
	s := testSpace()
	s.omitted = featureSet{faultyDisks: true, largeCluster: true, heavyLoad: true, sparseLoad: true}
	expect := func(want featureSet) {
		t.Helper()
		want[leaderRotation] = true
		for n := range 50 {
			if got := new(Space).featuresOf(s.Generate(n)); got != want {
				t.Fatalf("run %d has the ingredients %v, want %v", n, got, want)
			}
		}
	}
	expect(featureSet{})
	s.Faults = slices.DeleteFunc(s.Faults, func(f nemesis.Fault) bool { return !run.BreaksDisks(f) })
	s.Base.Nodes, s.Base.Rate, s.Base.Concurrency = 5, 500, "1"
	s.Fixed = fixing("faults", "nodes", "rate", "concurrency")
	expect(s.omitted)
}

func TestCrashStatesInEveryRunDoNotDisplaceDiskFaults(t *testing.T) {
	s, withDiskFaults := Search{Space: testSpace()}, 0
	s.Space.Base.CrashStates = "all"
	for n := range 100 {
		in := s.nthRandomRun(n, false)
		s.costs.trackRun(s.affordableSpace().featuresOf(in))(time.Second)
		if slices.ContainsFunc(in.Schedule.Faults(), run.BreaksDisks) {
			withDiskFaults++
		}
	}
	if withDiskFaults < 30 {
		t.Errorf("%d of 100 runs have disk faults", withDiskFaults)
	}
}

func TestARunThatWaitsForASyncPaysForItsDisks(t *testing.T) {
	s := testSpace()
	for event, want := range map[string]bool{"disk_sync": true, "become_leader": false} {
		plan := &nemesis.Schedule{Steps: []nemesis.Step{{Fault: "kill", On: event}}}
		if got := s.featuresOf(run.Plan{Config: s.Base, Schedule: plan})[faultyDisks]; got != want {
			t.Errorf("a kill on %s counts as faulty disks: %v, want %v", event, got, want)
		}
	}
}

func TestARunCostsItsCPUTimeOrItsPlaceAmongConcurrentRuns(t *testing.T) {
	phase := timing.Phase{Name: "work", Took: time.Hour,
		CPU: cputime.Times{cputime.Nodes: time.Second}}
	alone, crowd := Search{}, Search{Campaign: campaign.Campaign{AtOnce: 1 << 30}}
	if a, b := alone.cost(phase), crowd.cost(phase); a < time.Minute || b != time.Second {
		t.Errorf("a run costs %v alone and %v among many, want far more than a second, and 1s", a, b)
	}
}
