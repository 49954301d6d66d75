package explore

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestShareOfRunsWithDifferentPasts(t *testing.T) {
	for _, c := range []struct {
		name      string
		workloads []string
		fixed     string
		want      int
	}{
		{"a store without its own requests has none", []string{"mixed", "register"}, "", 0},
		{"they share the search with other workloads", []string{"mixed", "set", api.Workload}, "", 50},
		{"they are most runs of a store without keys", []string{"mixed", api.Workload}, "", 75},
		{"the user has chosen another workload", []string{"mixed", api.Workload}, "workload", 0},
		{"the user has chosen the times", []string{"mixed", api.Workload}, "fault-duration", 0},
		{"an upgrade is one of their steps", []string{"mixed", api.Workload}, "upgrade-to", 75},
	} {
		s := Space{Base: config.Default(), Workloads: c.workloads,
			Fixed: func(setting string) bool { return setting == c.fixed }}
		got := 0
		for n := range 100 {
			if s.pastsAreDue(n) {
				got++
			}
		}
		if got != c.want {
			t.Errorf("%s: got %d of 100 runs, want %d", c.name, got, c.want)
		}
	}
}

func TestRunsWithDifferentPastsHaveOneClientAndKeepFixedSettings(t *testing.T) {
	s := Space{Base: Defaults(config.Default()), Faults: nemesis.Catalog{}.Faults(),
		Workloads: []string{api.Workload}, Fixed: func(setting string) bool { return setting == "rate" }}
	for n := range 50 {
		in := s.generatePasts(n)
		cfg, plan := in.Config, in.Schedule
		hasCheckpoint := slices.ContainsFunc(plan.Steps,
			func(step nemesis.Step) bool { return step.Checkpoint != "" })
		if err := cfg.Validate(); err != nil || !hasCheckpoint || cfg.Nodes != Nodes ||
			cfg.Concurrency != "1" || cfg.Workload != api.Workload || cfg.Rate != s.Base.Rate {
			t.Fatalf("run %d: got %v, %+v, %+v", n, err, cfg, plan)
		}
	}
}

func TestRandomRunsShareMixedWithTheOwnRequests(t *testing.T) {
	for _, fixed := range []string{"", "workload"} {
		s := testSpace()
		s.Workloads, s.Fixed = []string{"mixed", "set", "counter", api.Workload}, fixing(fixed)
		got := map[string]int{}
		for n := range 200 {
			if cfg := s.Generate(n).Config; cfg.Concurrency != singleClient {
				got[cfg.Workload]++
			}
		}
		if got[api.Workload] < 35 || got["mixed"] < 60 {
			t.Errorf("with the fixed setting %q, the runs with several clients are %v", fixed, got)
		}
	}
}

// A store whose followers forward all reads gives no evidence in a run without such a step.
func TestEveryRunOfTheOwnRequestsHasACheckpointBeforeAFault(t *testing.T) {
	s := testSpace()
	s.Faults = slices.DeleteFunc(s.Faults, func(f nemesis.Fault) bool { return f.Name() != "kill" })
	s.Base.Workload, s.Base.Overlap, s.Base.TimeLimit = api.Workload, 1, 3*time.Second
	s.Workloads = []string{api.Workload}
	s.Fixed = fixing("workload", "time-limit", "max-concurrent-faults")
	for i, in := range generateRuns(t, s, 200) {
		last := in.steps[len(in.steps)-1]
		isActive := func(step nemesis.Step) bool { // the nemesis takes closer times to be the same
			return step.At+step.For > last.At-15*time.Millisecond
		}
		if last.Checkpoint != string(api.Around) ||
			slices.ContainsFunc(in.steps[:len(in.steps)-1], isActive) {
			t.Fatalf("run %d: got %+v", i, in.steps)
		}
	}
}
