package explore

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

// slowStore takes 20 s to fail over.
type slowStore struct{ raftkv.System }

func (slowStore) ElectionTimeout() time.Duration { return 20 * time.Second }

func TestRunsOfASlowStoreTakeASmallShareOfTheBudget(t *testing.T) {
	for budget, mostScenarios := range map[time.Duration]int{12 * time.Minute: 1, time.Hour: 2} {
		s, scenarios := testSpace(), Scenarios{}
		s.System, s.Options, s.Budget = slowStore{raftkv.Default()}, Options{}, budget
		s.Base.Paced = true
		runs := generateRuns(t, s, 100)
		for range 20 {
			cfg, r := scenarios.generate(s)
			runs = append(runs, generatedRun{cfg, r.Plan.Steps})
		}
		var longest time.Duration
		for _, r := range runs {
			windows := 0
			for _, step := range r.steps {
				if step.During != "" {
					windows++
				} else if hangs(step) {
					longest = max(longest, step.For)
				}
			}
			isLate := func(step nemesis.Step) bool { return step.At+step.For > r.TimeLimit }
			if r.TimeLimit > budget/8 || r.Paced || windows > mostScenarios || r.any(isLate) {
				t.Fatalf("with %v, a run takes %v (may be scaled: %t) for %+v", budget, r.TimeLimit,
					r.Paced, r.steps)
			}
		}
		if longest < 25*time.Second || longest > 45*time.Second {
			t.Errorf("with %v, the longest pause takes %v; want one or two failovers", budget, longest)
		}
	}
}

func TestAShortPlanMayBeScaledForASlowBoot(t *testing.T) {
	s := testSpace()
	s.Base.Paced = true
	if cfg := s.Generate(1).Config; !cfg.Paced {
		t.Errorf("a plan of %v may not be scaled in a night of an hour", cfg.TimeLimit)
	}
}
