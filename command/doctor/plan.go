package doctor

import (
	"math/rand/v2"
	"slices"
	"time"

	builds "github.com/raftcheck/raftcheck/command/compare"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/failure"
)

const (
	// FaultFreeTime is the least time for which clients work before the first fault.
	FaultFreeTime = 3 * time.Second
	// minOutageLimit lets doctor measure a failover that takes much longer than the file says.
	minOutageLimit = 40 * time.Second

	// The steps of the plan belong to scenarios, so that each waits until the cluster has recovered.
	adminScenario, failoverScenario, restartScenario = "admin", "failover", "restart"
	compareScenario                                  = "compare"
)

// Doctor's run waives outageCheckers, since their limits depend on keys that it has yet to measure.
var outageCheckers = []string{"availability", "recovery", "degradation", "stable-leader"}

// crashes selects the crashes of nodes. They end the run, since no failover can be expected once a
// node is lost.
func crashes() *failure.Selection { return &failure.Selection{Checker: check.NodeHealth{}.Name()} }

// failoverSteps returns the steps that kill and isolate the leader, or else a step that restarts a
// node. With inTurn, they kill each voter in turn, since it is not known which one leads.
func failoverSteps(s run.Spec, inTurn bool) []nemesis.Step {
	scenario := failoverScenario
	if _, whyNot := builds.Failovers(&s); whyNot != "" {
		scenario = restartScenario
	}
	if inTurn {
		s.Capabilities.Leaderless, s.Capabilities.Sharded, s.Capabilities.OnlyLeader = true, false, false
	}
	steps, _ := builds.Failovers(&s)
	if len(steps) == 0 {
		steps = []nemesis.Step{{Fault: faultname.Kill, Target: "n1"}}
	}
	for i := range steps {
		// The nemesis heals a fault only when clients are served again.
		steps[i].For = s.Capabilities.ElectionTimeout + time.Second
		steps[i].Scenario = scenario
	}
	return slices.DeleteFunc(steps, func(step nemesis.Step) bool {
		return slices.Contains(s.Capabilities.Without, step.Fault)
	})
}

// adminSteps returns the steps that send a system requests other than those of clients, so that
// doctor can show these requests too.
func adminSteps(s *run.Spec) (steps []nemesis.Step) {
	for _, name := range []string{faultname.Maintenance, faultname.MembershipTransfer,
		faultname.MembershipAdd} {
		f, err := nemesis.Catalog{}.Configure(name, nil)
		if err == nil && nemesis.Suits(f, s.System) == nil {
			w := nemesis.Wishes{Nodes: s.Config.Nodes, Leaderless: s.Capabilities.Leaderless}
			step := w.Step(f, time.Second, rand.New(rand.NewPCG(s.Config.Seed, 0)))
			step.Scenario = adminScenario
			steps = append(steps, step)
		}
	}
	return steps
}

// comparingSteps returns the step across which the store's own reads are compared, without which
// the run would have no verdict. It relies only on the faults and roles that the others use.
func comparingSteps(s *run.Spec, others []nemesis.Step) []nemesis.Step {
	if s.Workload == nil || s.Workload.Name() != api.Workload {
		return nil
	}
	step := nemesis.Step{Fault: faultname.Kill, Target: "n1", For: time.Second / 2,
		Scenario: compareScenario, Checkpoint: string(api.Around)}
	for _, other := range others {
		if other.Target == nemesis.Leader {
			step.Target = nemesis.Follower
		}
		if other.Fault == faultname.PartitionLeader {
			step.Fault = faultname.PartitionMajority
		}
	}
	if slices.Contains(s.Capabilities.Without, step.Fault) {
		return nil
	}
	return []nemesis.Step{step}
}

// plan returns the settings and the plan of a run with these steps. The run measures outages, but
// does not hold them against the store. If the nodes are known to differ, the recovery limit keeps
// its default, since the run waits longer than that limit before it reports a difference.
func plan(cfg config.Config, s *run.Spec, steps []nemesis.Step, nodesDiffer bool) run.Plan {
	caps := s.Capabilities
	caps.Promises.NeedsStandby = caps.Promises.NeedsStandby || caps.FindsStandbys || caps.HasPrimary()
	cfg.TimeLimit = FaultFreeTime
	for i := range steps {
		if steps[i].Scenario == failoverScenario {
			cfg.TimeLimit += caps.StandbyTime()
		}
		steps[i].At = cfg.TimeLimit
		cfg.TimeLimit += steps[i].For + time.Second
	}
	limit := max(outageLimit(caps.ElectionTimeout), minOutageLimit)
	recovery := limit
	if usual, _ := settings.Limits(new(config.Default())); nodesDiffer {
		recovery = usual.For(caps.ElectionTimeout)
	}
	settings.FixLimits(&cfg, recovery, limit)
	cfg.Waive = outageCheckers
	return run.Plan{Config: cfg, Schedule: new(nemesis.Schedule{Steps: steps}.Number())}
}

// outageLimit returns the availability limit of a default test.
func outageLimit(electionTimeout time.Duration) time.Duration {
	_, limit := settings.Limits(new(config.Default()))
	return limit.For(electionTimeout)
}
