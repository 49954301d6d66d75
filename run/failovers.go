package run

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis"
)

// failoverBudget is the time for the faults of a store that elects slowly. With a minute to boot
// and a minute to restart a node, its run has a verdict within five minutes.
const failoverBudget = 150 * time.Second

// failoverFaults are the three ways to lose a leader. A run has time for them however slowly the
// store elects.
var failoverFaults = []string{faultname.PartitionLeader, faultname.Pause, faultname.Kill}

// PlanFromElections makes [Spec.GeneratePlan] derive the times of the plan from the store's
// election timeout. It has an effect only if an election outlasts the default interval between
// faults, and the user has set no times. It is for single runs; commands that make many runs choose
// their own times.
func (s *Spec) PlanFromElections() {
	s.slowElections = s.Config.Paced && s.Schedule == nil && len(s.Faults) > 0 &&
		s.Capabilities.ElectionTimeout > config.Default().FaultInterval
}

// fitFailovers gives each fault the time for one failover and for the recovery from it, and keeps
// as many faults as then fit. It changes only settings, so the saved settings generate the same
// plan.
func (s *Spec) fitFailovers() error {
	cfg, election := &s.Config, s.Capabilities.ElectionTimeout
	// A fault must outlast an election, but the planner may shorten it to 3/4 of FaultDuration.
	// FaultDuration is therefore 4/3 of the election timeout, rounded up to a second.
	cfg.Quiet, cfg.FaultInterval = election/4, 2*election
	cfg.FaultDuration = (election*4/3 + time.Second - 1).Truncate(time.Second)
	s.Faults = s.topFaults(max(int(failoverBudget/cfg.FaultInterval), len(failoverFaults)))
	// The plan needs a step for each fault, and an extra step for each kind of node after the first.
	// The factor 8/7 compensates for the eighth of its time that a plan reserves for retries.
	steps := max(len(s.Faults), len(failoverFaults)) + max(len(s.Capabilities.Kinds)-1, 0)
	work := time.Duration(steps)*cfg.FaultInterval*8/7 + 2*cfg.Quiet
	cfg.TimeLimit = work.Truncate(time.Second) + time.Second
	return s.targetLeader()
}

// isPreferredFailover reports whether the store elects slowly, and f is one of the failoverFaults.
func (s *Spec) isPreferredFailover(f nemesis.Fault) bool {
	return s.slowElections && slices.Contains(failoverFaults, f.Name())
}

// targetLeader sets the target of the failoverFaults to the leader, unless the user has named them
// or set their parameters.
//
// If the system has several kinds of node, the faults keep their targets, because otherwise no
// fault would hit the non-voting kinds. The exception is a system with voters and one other kind
// that has a primary: there the pause and the kill hit the primary, and the partition still hits
// the voters.
func (s *Spec) targetLeader() (err error) {
	target := nemesis.Leader
	if s.Capabilities.HasPrimary() && len(s.Capabilities.Kinds) == 2 {
		target = nemesis.Primary
	} else if s.Capabilities.Leaderless || len(s.Capabilities.Kinds) > 1 {
		return nil
	}
	for i, f := range s.Faults {
		if !s.isPreferredFailover(f) || s.isNamed(f) || nemesis.Spec(f) != f.Name() ||
			len(f.Targets()) == 1 {
			continue
		}
		s.Faults[i], err = nemesis.Catalog{}.Configure(f.Name(), nemesis.Params{"target": string(target)})
		if err != nil {
			return err
		}
	}
	return nil
}
