package run

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis"
)

// failoverBudget is the time for the faults of a store that elects slowly. With a minute to boot
// and a minute to restart a node, its run has a verdict within five minutes.
const failoverBudget = 150 * time.Second

// failoverFaults are the three ways to lose a leader. A run has time for them however slowly the
// store elects.
var failoverFaults = []string{faultname.PartitionLeader, faultname.Pause, faultname.Kill}

// PlanFromElections makes [Spec.Draw] take the times of the plan from the store's election timeout,
// if an election outlasts the default interval between faults and the user has set no times. It is
// for a run that stands alone; commands that make many runs choose their own times.
func (s *Spec) PlanFromElections() {
	s.slowElections = s.Config.Paced && s.Plan == nil && len(s.Faults) > 0 &&
		s.Capabilities.ElectionTimeout > config.Default().FaultInterval
}

// fitFailovers gives each fault the time for one failover and for the recovery from it, and keeps
// as many faults as then fit. It changes only settings, so the saved settings draw the same plan.
func (s *Spec) fitFailovers() error {
	cfg, election := &s.Config, s.Capabilities.ElectionTimeout
	// A fault lasts at least three quarters of FaultDuration.
	cfg.Quiet, cfg.FaultInterval = election/4, 2*election
	cfg.FaultDuration = (election*4/3 + time.Second - 1).Truncate(time.Second)
	s.Faults = s.fewest(max(int(failoverBudget/cfg.FaultInterval), len(failoverFaults)))
	// Each further kind of node gets a step, and a plan leaves an eighth of its time for retries.
	steps := max(len(s.Faults), len(failoverFaults)) + max(len(s.Capabilities.Kinds)-1, 0)
	work := time.Duration(steps)*cfg.FaultInterval*8/7 + 2*cfg.Quiet
	cfg.TimeLimit = work.Truncate(time.Second) + time.Second
	return s.aimAtLeader()
}

// causesFailover reports whether the plan of a store that elects slowly prefers f.
func (s *Spec) causesFailover(f nemesis.Fault) bool {
	return s.slowElections && slices.Contains(failoverFaults, f.Name())
}

// aimAtLeader aims the failoverFaults at the leader, unless the user has named them or set their
// parameters. With kinds of node they keep their targets, or no fault would hit the other kinds.
// If the only other kind has a primary, they hit that, and the partition still hits the voters.
func (s *Spec) aimAtLeader() (err error) {
	target := nemesis.Leader
	if s.Capabilities.HasPrimary() && len(s.Capabilities.Kinds) == 2 {
		target = nemesis.Primary
	} else if s.Capabilities.Leaderless || len(s.Capabilities.Kinds) > 1 {
		return nil
	}
	for i, f := range s.Faults {
		if !s.causesFailover(f) || s.isNamed(f) || nemesis.Spec(f) != f.Name() || len(f.Targets()) == 1 {
			continue
		}
		s.Faults[i], err = nemesis.Configure(f.Name(), nemesis.Params{"target": string(target)})
		if err != nil {
			return err
		}
	}
	return nil
}
