package compare

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/settings"
)

const (
	// rounds is how often a run repeats each disruption.
	rounds = 3
	// warmUp is the time before the first fault, and settleTime the time after each heal.
	warmUp, settleTime = time.Second, 300 * time.Millisecond
	// restartTime is the least time for which a node is down.
	restartTime = 200 * time.Millisecond
	// minOpTimeout is the shortest time for which clients wait for a response.
	minOpTimeout = 250 * time.Millisecond
)

// disruption is a fault after which the time until writes succeed again is compared.
type disruption struct {
	// metricName and label become [metric.name] and [metric.label] of the outage.
	metricName, label string
	// fault is the name of the fault to inject.
	fault string
	// targets are hit one after another, and the longest outage counts.
	targets []nemesis.Target
	// forcesFailover says that the other nodes must take over while the fault lasts.
	forcesFailover bool
	limit          marginRule
	// skipReason says why the cluster cannot have this disruption, or is "".
	skipReason string
}

// disruptionsOf returns the disruptions for a cluster.
func disruptionsOf(s *run.Spec) []disruption {
	const outageAfter = "write outage after "
	leader := []nemesis.Target{nemesis.Leader}
	kill := disruption{metricName: "write outage, leader killed", fault: faultname.Kill,
		targets: leader, forcesFailover: true, limit: withinDouble}
	isolate := disruption{metricName: "write outage, leader isolated",
		fault:   faultname.PartitionLeader,
		targets: leader, forcesFailover: true, limit: withinDouble}
	restart := disruption{metricName: "write outage, node restarted", fault: faultname.Kill,
		targets: []nemesis.Target{nemesis.Follower}}
	kill.label, isolate.label = outageAfter+"killing the leader", outageAfter+"isolating the leader"
	restart.label = outageAfter + "restarting a node"
	switch {
	case s.Capabilities.Sharded:
		const why = "writes to other shards hide the failover of a shard"
		kill.skipReason, isolate.skipReason, restart.skipReason = why, why, why
	case s.Capabilities.HasPrimary(): // clients need not notice the loss of the voters' leader
		primary := []nemesis.Target{nemesis.Primary}
		kill.targets, isolate.targets, isolate.fault = primary, primary, faultname.PartitionHalves
		kill.label = outageAfter + "killing the primary"
		isolate.label = outageAfter + "isolating the primary"
		restart.skipReason = "no fault can target only the standbys of a primary"
	case topology.Minority(s.Config.Nodes) == 0:
		const why = "failover needs at least three nodes"
		kill.skipReason, isolate.skipReason = why, why
		restart.targets, restart.limit = voters(s)[:1], withinDouble
		if s.Config.KeepMajority {
			restart.skipReason = "--keep-majority allows no restart"
		}
	case s.Capabilities.Leaderless:
		const why = "the nodes do not report their leader"
		isolate.skipReason, restart.skipReason = why, why
		kill.targets = voters(s) // if there is a leader, it is one of them
		kill.label = outageAfter + "killing each voter in turn"
	}
	return []disruption{kill, isolate, restart}
}

// Failovers returns the faults and targets that make a cluster fail over. If there are none, whyNot
// gives the reason.
func Failovers(s *run.Spec) (steps []nemesis.Step, whyNot string) {
	all := disruptionsOf(s)
	for _, d := range all {
		for _, target := range d.targets {
			if d.forcesFailover && d.skipReason == "" {
				steps = append(steps, nemesis.Step{Fault: d.fault, Target: target})
			}
		}
	}
	return steps, all[0].skipReason
}

// voters returns a target for each node that votes.
func voters(s *run.Spec) (all []nemesis.Target) {
	for n := range s.NodeCount() {
		id := sut.NodeID(fmt.Sprintf("n%d", n+1))
		if !slices.Contains(s.Capabilities.Kinds.NonVoters(), id) {
			all = append(all, nemesis.Target(id))
		}
	}
	return all
}

// scenario returns the name that marks the steps of a round, in the plan and in reports.
func (d disruption) scenario(round int) string {
	return fmt.Sprintf("failover/%s/%s/%d", d.fault, d.targets[0], round+1)
}

// failoverPlan is the plan of the pairs that measure failover. Its steps belong to scenarios, so
// each waits until the cluster has recovered from the previous step. The nemesis heals a fault only
// when clients are served again, so the same plan suits a fast and a slow build.
type failoverPlan struct {
	// disruptions are the disruptions that schedule injects, and skipped the impossible disruptions.
	disruptions, skipped []disruption
	schedule             *nemesis.Schedule // nil if no disruption is possible
	length               time.Duration     // the time limit that schedule needs
	electionTimeout      time.Duration     // of OLD
	// holdLimit is the time after which the nemesis may heal a fault although clients are not served.
	holdLimit time.Duration
}

// planFailover makes the plan with the disruptions that both builds allow. It uses only the
// faults of their settings, since a store may not be meant to survive the others.
func (g *gate) planFailover(specs [2]run.Spec) {
	var limits timing.Settings
	limits.Recovery, limits.Availability = settings.Limits(&g.sides[oldSide].cfg)
	p := failoverPlan{electionTimeout: specs[oldSide].Capabilities.ElectionTimeout, length: warmUp}
	p.holdLimit = timing.New(limits, timing.Store{Election: p.electionTimeout}).Faults.Hold
	onOld := disruptionsOf(&specs[oldSide])
	for i, d := range disruptionsOf(&specs[newSide]) {
		lacksFault := func(s run.Spec) bool {
			return !slices.ContainsFunc(s.Faults, func(f nemesis.Fault) bool { return f.Name() == d.fault })
		}
		switch {
		case d.skipReason != "":
		case onOld[i].skipReason != "" || !slices.Equal(onOld[i].targets, d.targets):
			d.skipReason = "the clusters of OLD and NEW differ"
		case slices.ContainsFunc(specs[:], lacksFault):
			d.skipReason = "the fault " + d.fault + " is not selected or not supported"
		default:
			p.disruptions = append(p.disruptions, d)
			continue
		}
		p.skipped = append(p.skipped, d)
	}
	p.addSteps()
	g.failover.failoverPlan = p
}

// addSteps sets the schedule and its length. Restarts come last, so that no outage of a failover
// overlaps them.
func (p *failoverPlan) addSteps() {
	var steps []nemesis.Step
	for _, d := range p.disruptions {
		for round := range rounds {
			duration := restartTime
			if d.forcesFailover {
				duration = max(duration, p.electionTimeout)
			}
			for _, target := range d.targets {
				steps = append(steps, nemesis.Step{Fault: d.fault, Target: target, At: p.length, For: duration,
					Scenario: d.scenario(round)})
				p.length += duration + settleTime
			}
		}
	}
	if steps != nil {
		p.schedule = new(nemesis.Schedule{Steps: steps}.Number())
	}
}

// settings returns cfg with clients that notice soon when writes succeed again: they never pause,
// and do not wait long for a node that hangs.
func (p *failoverPlan) settings(cfg config.Config) config.Config {
	cfg.TimeLimit, cfg.Plan, cfg.UpgradeTo, cfg.CrashStates = p.length, "", "", ""
	cfg.CrashPoints, cfg.Faults, cfg.LongFault = nil, nil, 0
	for _, f := range p.schedule.Faults() {
		cfg.Faults = append(cfg.Faults, f.Name())
	}
	cfg.Load.Readers, cfg.Load.Lull, cfg.Load.Burst, cfg.Load.BurstEvery = config.ReadNone, 0, 0, 0
	// Each node needs a client that stays with it, or the next fault would wait in vain for that node
	// to serve. The other half of the clients look for the new leader.
	cfg.Load.Clients = ""
	twoPerNode := config.Config{Concurrency: "2n", Nodes: cfg.Nodes}
	needed, _ := twoPerNode.Clients()
	if clients, _ := cfg.Clients(); clients < needed { // the settings have been validated
		cfg.Concurrency = twoPerNode.Concurrency
	}
	if p.electionTimeout > 0 && cfg.OpTimeout == config.Default().OpTimeout {
		cfg.OpTimeout = min(cfg.OpTimeout, max(p.electionTimeout/4, minOpTimeout))
	}
	return cfg
}

// dropUnsupported removes the faults that this machine cannot inject from s.
func (g *gate) dropUnsupported(ctx context.Context, s *run.Spec) {
	ctx, cancel := campaign.WithBudget(ctx, g.campaign.Until)
	defer cancel()
	missing := run.Probe(ctx, g.env.RequestFor(*s))
	s.Faults = slices.DeleteFunc(s.Faults,
		func(f nemesis.Fault) bool { return s.Drops(f, missing, &run.DroppedFaults{}) })
}
