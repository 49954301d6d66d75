package explore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/command/explore/internal/walk"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

func testSpace() Space {
	base := Defaults(config.Default())
	base.Seed = 7
	return Space{Base: base, Faults: nemesis.Catalog{}.Faults(),
		Workloads: []string{"register", "set"},
		System:    raftkv.Default(), Options: Options{quick: map[string]string{"args": "--fast"}}}
}

func fixing(settings ...string) func(string) bool {
	return func(setting string) bool { return slices.Contains(settings, setting) }
}

// generateRuns returns the first n runs of a space, and checks that their settings are valid.
func generateRuns(t *testing.T, s Space, n int) (runs []generatedRun) {
	t.Helper()
	for i := range n {
		in := s.Generate(i)
		cfg, plan := in.Config, in.Schedule
		if err := cfg.Validate(); err != nil {
			t.Fatalf("run %d: %v", i, err)
		}
		runs = append(runs, generatedRun{cfg, plan.Steps})
	}
	return runs
}

func TestTheSameSpaceGeneratesTheSameRuns(t *testing.T) {
	first, second := generateRuns(t, testSpace(), 50), generateRuns(t, testSpace(), 50)
	if diff := cmp.Diff(first, second, cmp.AllowUnexported(generatedRun{})); diff != "" {
		t.Error(diff)
	}
}

// Otherwise a failure could not be saved as a regression file.
func TestGeneratedPlansCanBeWrittenAndRead(t *testing.T) {
	for _, system := range []string{"raftkv", "etcd", examples + "galera.yaml"} {
		s := defaultSpace(t, system, system == "etcd")
		for _, r := range generateRuns(t, s, 250) {
			var text bytes.Buffer
			if err := (nemesis.Schedule{Steps: r.steps}).WritePlan(&text); err != nil {
				t.Fatal(err)
			}
			r.Plan = filepath.Join(t.TempDir(), "plan.yaml")
			if err := os.WriteFile(r.Plan, text.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := run.Resolve(s.Catalog, r.Config); err != nil {
				t.Fatalf("%s, %d nodes: %v\n%s", system, r.Nodes, err, &text)
			}
		}
	}
}

func TestRangesHaveNoHoles(t *testing.T) {
	s := defaultSpace(t, "raftkv", false)
	has := func(match func(nemesis.Step) bool) func(generatedRun) bool {
		return func(r generatedRun) bool { return r.any(match) }
	}
	wanted := map[string]func(generatedRun) bool{
		"one client":       func(r generatedRun) bool { return r.Concurrency == "1" },
		"300 clients":      func(r generatedRun) bool { n, _ := r.Clients(); return n >= 300 },
		"a low rate":       func(r generatedRun) bool { return r.Rate < 20 },
		"a high rate":      func(r generatedRun) bool { return r.Rate > 700 },
		"mostly reads":     func(r generatedRun) bool { return r.Load.Reads > 0.9 },
		"bursts and lulls": func(r generatedRun) bool { return r.Load.Burst > 0 && r.Load.Lull > 0 },
		"patient clients":  func(r generatedRun) bool { return r.OpTimeout > 10*time.Second },
		"a bulk load":      func(r generatedRun) bool { return r.Load.Volume > 0 },
		"racing transfers": has(func(s nemesis.Step) bool { return s.Params["race"] == "yes" }),
		"an event":         has(func(s nemesis.Step) bool { return s.On != "" }),
		"an outage":        has(func(s nemesis.Step) bool { return s.For >= shortestOutage }),
		"a long one-way delay": has(func(s nemesis.Step) bool {
			delay, _ := time.ParseDuration(s.Params["delay"])
			return delay > time.Second && s.Params["way"] != ""
		}),
	}
	for n := 1; n <= 9; n++ {
		wanted[fmt.Sprint(n, " nodes")] = func(r generatedRun) bool { return r.Nodes == n }
	}
	for _, f := range slices.DeleteFunc(slices.Clone(s.Faults), walk.Replaces) {
		wanted[f.Name()] = has(is(f.Name()))
	}
	runs := generateRuns(t, s, 1000)
	for what, match := range wanted {
		if !slices.ContainsFunc(runs, match) {
			t.Errorf("no run has %s", what)
		}
	}
}

func TestDurationsFollowTheStore(t *testing.T) {
	timeouts := map[string]time.Duration{"etcd": time.Second, "nats": 9 * time.Second}
	for system, election := range timeouts {
		var elections []float64
		for _, r := range generateRuns(t, defaultSpace(t, system, false), 300) {
			for _, s := range r.steps {
				if hangs(s) && s.Scenario == "" {
					elections = append(elections, float64(s.For)/float64(election))
				}
			}
		}
		want := min(20, float64(longestTimeout)/float64(election))
		if least, most := slices.Min(elections), slices.Max(elections); least > 0.2 || most < want/2 ||
			most > want {
			t.Errorf("%s: pauses last %.1f to %.1f elections, want about 0.1 to %.1f", system, least, most,
				want)
		}
	}
}

func TestMembershipFaultsUseTheMembershipWorkload(t *testing.T) {
	s := testSpace()
	s.Workloads = []string{"membership"}
	seen := map[string]int{}
	for _, r := range generateRuns(t, s, 200) {
		changes := slices.ContainsFunc(nemesis.Schedule{Steps: r.steps}.Faults(), changesMembers)
		if changes != (r.Workload == "membership") {
			t.Errorf("%s under %v", r.Workload, r.Faults)
		}
		seen[r.Workload]++
	}
	if seen["membership"] == 0 || seen["register"] == 0 {
		t.Errorf("generated: %v", seen)
	}
}

func TestFixedSettingsAreKept(t *testing.T) {
	s := testSpace()
	s.Base.Workload, s.Base.Nodes, s.Base.Overlap = "bank", 7, 1
	s.Base.FaultInterval, s.Base.FaultDuration = 700*time.Millisecond, 200*time.Millisecond
	s.Faults, _ = nemesis.Catalog{}.Select([]string{"network-slow:delay=7ms"}, 7)
	s.Options, s.Fixed = Options{}, func(string) bool { return true }
	for _, r := range generateRuns(t, s, 100) {
		want := s.Base
		want.Seed, want.Faults, want.OnEvents = r.Seed, []string{"network-slow"}, 0
		if diff := cmp.Diff(want, r.Config); diff != "" {
			t.Fatal(diff)
		}
		a, b := r.steps[0], r.steps[1]
		if b.At-a.At != want.FaultInterval || a.For != want.FaultDuration || a.Params["delay"] != "7ms" {
			t.Fatalf("the plan begins with %+v and %+v", a, b)
		}
	}
}

func TestLargeValuesFitIntoTheLogOfATracedNode(t *testing.T) {
	most := 0.0
	for _, r := range generateRuns(t, testSpace(), 200) {
		written := float64(r.Load.ValueBytes) * r.Rate * r.TimeLimit.Seconds()
		if r.Load.Volume > 0 {
			written = 2 * float64(r.Load.Volume) // a compare-and-set has two values
		}
		most = max(most, written/(1<<20))
	}
	if most <= 25 || most > 50 {
		t.Errorf("runs write up to %.0f MiB; want 25 to 50", most)
	}
}

func TestABulkLoadFillsALogFileBeforeTheFirstFault(t *testing.T) {
	runs := slices.DeleteFunc(generateRuns(t, defaultSpace(t, "etcd", false), 100),
		func(r generatedRun) bool { return r.Load.Volume == 0 })
	if len(runs) == 0 {
		t.Fatal("no run has a bulk load")
	}
	for _, r := range runs {
		first, last := r.steps[0], r.steps[len(r.steps)-1]
		written := min(float64(r.Load.ValueBytes)*r.Rate*first.At.Seconds(), float64(r.Load.Volume))
		if written < 64<<20 || last.At+last.For > r.TimeLimit {
			t.Errorf("clients write %.0f bytes before the first fault; the last fault ends at %v of %v",
				written, last.At+last.For, r.TimeLimit)
		}
	}
}

func TestDroppedFaultsAreNotChosen(t *testing.T) {
	for kept, want := range map[string]string{"kill": "kill", "": "none"} {
		s := testSpace()
		s.DropFaults(func(f nemesis.Fault) bool { return f.Name() != kept })
		for _, r := range generateRuns(t, s, 100) {
			if !slices.Equal(r.Faults, []string{want}) {
				t.Fatalf("a run has the faults %q, want %s", r.Faults, want)
			}
		}
	}
}

func TestRunsOfASearchThatKeepsAMajorityKeepIt(t *testing.T) {
	s := testSpace()
	s.Base.KeepMajority = true
	for _, r := range generateRuns(t, s, 100) {
		if r.Nodes < 3 || r.any(func(s nemesis.Step) bool { return !s.KeepMajority }) {
			t.Fatalf("%d nodes have the plan %+v", r.Nodes, r.steps)
		}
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

func TestRunsDoNotOverwhelmTheMachine(t *testing.T) {
	for _, r := range generateRuns(t, defaultSpace(t, examples+"zookeeper.yaml", false), 200) {
		clients, _ := r.Clients()
		isBounded := r.Load.Volume > 0 && r.Load.Volume <= 128<<20 && clients <= 2*r.Nodes ||
			float64(r.Load.ValueBytes*r.Nodes)*r.Rate <= maxThroughput
		if clients > 10*r.Nodes || !isBounded {
			t.Errorf("%d nodes have %d client processes, and %v values of %d bytes a second", r.Nodes,
				clients, r.Rate, r.Load.ValueBytes)
		}
	}
}

func TestNoStepWaitsForALeaderThatTheStoreLacks(t *testing.T) {
	for _, r := range generateRuns(t, defaultSpace(t, examples+"galera.yaml", false), 100) {
		for _, s := range r.steps {
			if s.Target == nemesis.Leader || s.Target == nemesis.Follower {
				t.Fatalf("%d nodes have the step %+v", r.Nodes, s)
			}
		}
	}
}

// A restart before the final reads would hide damage that is only in memory.
func TestSomeRunsEndWithoutARestart(t *testing.T) {
	const runs = 200
	s, scenarios, kept := testSpace(), Scenarios{}, map[string]int{}
	for n := range runs {
		_, r := scenarios.generate(s)
		for kind, plan := range map[string]*nemesis.Schedule{
			"random": s.Generate(n).Schedule, "scenario": &r.Plan} {
			if plan.Steps[len(plan.Steps)-1].Target != nemesis.All {
				kept[kind]++
			}
		}
	}
	for _, kind := range []string{"random", "scenario"} {
		if n := kept[kind]; n < runs/6 || n > runs/3 {
			t.Errorf("%d of %d %s runs end without a restart, want about a quarter", n, runs, kind)
		}
	}
}
