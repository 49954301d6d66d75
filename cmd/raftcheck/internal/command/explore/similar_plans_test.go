package explore

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/sut/raftkv"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestSearchContinuesUntilAFailureReproduces(t *testing.T) {
	var made []uint64
	over := false
	s := Search{Replays: 2, Ended: func(Run) {}, stop: func() { over = true },
		Outcomes:    map[report.Outcome]int{},
		OnlyFailure: &failure.Target{},
		Generate: func(n int) (config.Config, *nemesis.Schedule) {
			return config.Config{Seed: uint64(n)}, nil
		},
		Request: func(cfg config.Config, _ *nemesis.Schedule) (run.Request, error) {
			made = append(made, cfg.Seed)
			return run.Request{Spec: run.Spec{Config: cfg}}, nil
		}}
	end := func(res run.Result) {
		t.Helper()
		job, err := s.Next()
		if err != nil {
			t.Fatal(err)
		}
		job.Ended(res)
	}
	valid, invalid := run.Result{Verdict: check.Valid}, invalidRun("linearizability", "stale read")
	end(valid)
	end(invalid) // plan 2 is replayed twice and does not fail again
	end(valid)
	end(valid)
	end(invalid) // plan 3 is replayed twice and fails once
	end(invalid)
	if over {
		t.Error("the search ended before the rate of the plan was known")
	}
	end(valid)
	if !over || len(s.Failures) != 2 ||
		s.Failures[0].Rate.Failed != 0 || s.Failures[1].Rate.Failed != 1 {
		t.Errorf("over: %v, found %v", over, s.Failures)
	}
	if want := []uint64{1, 2, 2, 2, 3, 3, 3}; !slices.Equal(made, want) {
		t.Errorf("plans %v were run, want %v", made, want)
	}
}

func TestNearPlansKeepTheFaultsAndTimeLimit(t *testing.T) {
	steps := []nemesis.Step{
		{Fault: "kill", Target: nemesis.Leader, At: time.Second, For: 2 * time.Second},
		{Fault: "pause", Target: nemesis.Follower, At: 4 * time.Second, For: time.Second},
	}
	near := SimilarPlans{Config: config.Default(), Plan: nemesis.Schedule{Steps: steps},
		ShortTimeLimit: 5 * time.Second, System: raftkv.System{}}
	near.Config.TimeLimit, near.Config.Workload = 8*time.Second, "bank"
	near.Config.SystemOptions = map[string]string{"members": "change"}
	regenerated, denser, quick := 0, 0, 0
	for n := range 100 {
		c, plan := near.Generate(n)
		if err := c.Validate(); err != nil {
			t.Fatalf("plan %d: %v", n, err)
		}
		if c.Workload != "bank" || c.Nodes != near.Config.Nodes || c.TimeLimit > 8*time.Second {
			t.Fatalf("plan %d: %+v", n, c)
		}
		if c.SystemOptions["members"] != "change" {
			t.Fatalf("plan %d has the options %v", n, c.SystemOptions)
		}
		if len(c.SystemOptions) > 1 {
			quick++
		}
		if c.TimeLimit == near.ShortTimeLimit {
			regenerated++
			for _, name := range c.Faults {
				if name != "kill" && name != "pause" {
					t.Errorf("plan %d has the fault %s", n, name)
				}
			}
			continue
		}
		if plan.Steps[1].At < steps[1].At && c.TimeLimit < 8*time.Second {
			denser++
		}
	}
	if regenerated != 50 || denser < 10 || quick < 20 {
		t.Errorf("%d plans regenerated, %d denser, %d with quick settings", regenerated, denser, quick)
	}
	if steps[1].At != 4*time.Second {
		t.Error("the plan of the run was changed")
	}
}
