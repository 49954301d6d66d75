// Package pasts plans runs in which each replica of a store has a different past: it goes through
// different faults. The runs then compare the replicas' responses; see package [api].
//
// One node stays up. Another misses writes, and catches up without a restart, perhaps by a snapshot
// over its older state. A third is killed soon after writes. Each of the two then leads, since some
// state exists only on a leader. Clients write between the steps, since some damage shows only
// after further writes. In some runs the leader then changes while the client writes, and faults
// meet writes in flight. The restart of all nodes comes last, since it may repair a node.
package pasts

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Cluster is what a plan may rely on.
type Cluster struct {
	Nodes           int
	System          capability.Set
	ElectionTimeout time.Duration
	// Has reports whether the run may have a fault.
	Has func(fault string) bool
}

// Focus says on what a plan spends its time.
type Focus int

const (
	// Everything gives two nodes a past, and has one fault that meets a write in flight.
	Everything Focus = iota
	// Replicas has only the two pasts.
	Replicas
	// WritesInFlight has one past, and several faults that meet a write.
	WritesInFlight
)

// Fits reports whether the cluster can lose a node, and the run may kill a node or cut it off.
func (c Cluster) Fits() bool {
	return c.Nodes >= 3 && (c.Has(faultname.Kill) || c.Has(faultname.PartitionMajority))
}

const (
	// scenario is the [nemesis.Step.Scenario] of the steps.
	scenario = "pasts"
	// subject is the target for the node that the latest step of the scenario has hit.
	subject nemesis.Target = "subject"
	// brief is the duration of a fault whose length does not matter.
	brief = 100 * time.Millisecond
)

// Plan returns a random plan for a cluster that [Cluster.Fits], and cfg with the settings for it.
func Plan(
	cfg config.Config, c Cluster, focus Focus, rng *rand.Rand,
) (config.Config, nemesis.Schedule) {
	b := builder{Cluster: c, rng: rng}
	// The first fault may come after only a few writes, while objects are still empty.
	b.write(100*time.Millisecond, 1500*time.Millisecond)
	pasts := []func(){b.missWrites, b.killAfterWrites}
	rng.Shuffle(len(pasts), func(i, j int) { pasts[i], pasts[j] = pasts[j], pasts[i] })
	var meetings []nemesis.Step
	if focus != Replicas && b.knowsLeader() {
		meetings = b.meetings()
	}
	if focus == Everything {
		meetings = meetings[:min(len(meetings), 1)]
	} else if len(meetings) > 0 && b.Has(faultname.Kill) && b.Has(faultname.PartitionMajority) {
		pasts = pasts[:1]
	}
	for _, givePast := range pasts {
		givePast()
	}
	if len(meetings) > 0 {
		b.changeLeaderUnderWrites(focus == WritesInFlight)
	}
	for _, m := range meetings {
		b.add(m.Fault, m.Target, m.For, api.After)
		added := &b.steps[len(b.steps)-1]
		added.Meets, added.Params = m.Meets, m.Params
		b.write(100*time.Millisecond, 300*time.Millisecond)
	}
	if cfg.UpgradeTo != "" {
		b.add(nemesis.UpgradeFault, nemesis.All, brief, api.Around)
		b.write(200*time.Millisecond, 600*time.Millisecond)
	}
	restart := faultname.KillAll
	if c.Has(faultname.DiskPower) && rng.IntN(4) == 0 {
		restart = faultname.DiskPower
	}
	b.askFollowerAlone(focus)
	if c.Has(restart) && !cfg.KeepMajority {
		b.add(restart, nemesis.All, brief, api.Around)
		b.write(200*time.Millisecond, 600*time.Millisecond)
	}
	// With a liveness phase, a fault that takes no effect does not spoil the run; see [timing.Policy].
	b.steps[len(b.steps)-1].Scenario = timing.Ending
	plan := nemesis.Schedule{Steps: b.steps}.Number()
	cfg.TimeLimit, cfg.Faults = b.now, nil
	for _, f := range plan.Faults() {
		cfg.Faults = append(cfg.Faults, f.Name())
	}
	return cfg, plan
}

// SetClients gives cfg one client that uses every node, so that its requests have one order.
func SetClients(cfg *config.Config) {
	cfg.Concurrency = "1"
	cfg.Load = config.Load{Clients: string(harness.RoamInTurn), Readers: config.ReadNone,
		Writes: cfg.Load.Writes}
}

// builder adds steps to a plan, one after the other.
type builder struct {
	Cluster
	rng   *rand.Rand
	steps []nemesis.Step
	now   time.Duration
}

// between returns a random duration.
func (b *builder) between(shortest, longest time.Duration) time.Duration {
	return (shortest + time.Duration(b.rng.Int64N(int64(longest-shortest)))).Round(time.Millisecond)
}

// write leaves the clients a random time to write.
func (b *builder) write(shortest, longest time.Duration) { b.now += b.between(shortest, longest) }

func (b *builder) add(fault string, target nemesis.Target, length time.Duration, when api.When) {
	b.steps = append(b.steps, nemesis.Step{Fault: fault, Target: target, At: b.now, For: length,
		Seed: b.rng.Uint64(), Scenario: scenario, Checkpoint: string(when)})
	b.now += length
}

// knowsLeader reports whether a step can aim at the leader of the data.
func (b *builder) knowsLeader() bool { return !b.System.Leaderless && !b.System.MixesGroups() }

// follower returns the target for one node that does not lead.
func (b *builder) follower() nemesis.Target {
	if !b.knowsLeader() {
		return nemesis.Minority
	}
	return nemesis.Follower
}

// missWrites cuts a node off while clients write. Maintenance on the leader may compact its log
// meanwhile, so that the node needs a snapshot.
func (b *builder) missWrites() {
	faults := slices.DeleteFunc([]string{faultname.PartitionMajority, faultname.PartitionHalves},
		func(fault string) bool { return !b.Has(fault) })
	if len(faults) == 0 {
		return
	}
	began := b.now
	length := b.between(700*time.Millisecond, 2*time.Second)
	b.add(faults[0], b.follower(), length, api.After)
	if b.Has(faultname.Maintenance) && b.rng.IntN(2) == 0 {
		b.now = began + length/2
		b.add(faultname.Maintenance, nemesis.All, length/4, "")
		b.now = began + length
	}
	b.letSubjectLead()
}

func (b *builder) killAfterWrites() {
	if b.Has(faultname.Kill) {
		b.add(faultname.Kill, b.follower(), b.between(brief, 500*time.Millisecond), api.After)
		b.letSubjectLead()
	}
}

// askFollowerAlone cuts a follower off between two checkpoints. Only then can its own responses be
// compared with those that it may have forwarded.
func (b *builder) askFollowerAlone(focus Focus) {
	const length = 400 * time.Millisecond
	if focus != WritesInFlight && !b.System.OnlyLeader && b.Has(faultname.PartitionMajority) {
		b.add(faultname.PartitionMajority, b.follower(), length, api.Around)
		b.write(100*time.Millisecond, 200*time.Millisecond)
	}
}

// letSubjectLead tries to make the [subject] the leader, between two checkpoints. If the store
// cannot transfer leadership, it pauses the leader, and any node may win the election.
func (b *builder) letSubjectLead() {
	b.write(200*time.Millisecond, 600*time.Millisecond)
	switch {
	case !b.knowsLeader(): // no step can change the leader
	case b.Has(faultname.MembershipTransfer):
		b.add(faultname.MembershipTransfer, subject, brief, api.Around)
	case b.Has(faultname.Pause):
		b.add(faultname.Pause, nemesis.Leader, 2*b.ElectionTimeout, api.Around)
	}
	b.write(200*time.Millisecond, 600*time.Millisecond)
}

// changeLeaderUnderWrites lets the first request reach a new leader at once. That node may have led
// before. Without a transfer, that takes an election.
func (b *builder) changeLeaderUnderWrites(mayElect bool) {
	switch {
	case b.Has(faultname.MembershipTransfer):
		b.add(faultname.MembershipTransfer, nemesis.Follower, brief, api.After)
	case b.Has(faultname.Kill) && mayElect:
		b.add(faultname.Kill, nemesis.Leader, b.ElectionTimeout, api.After)
	default:
		return
	}
	b.write(100*time.Millisecond, 300*time.Millisecond)
}

// meetings returns up to three faults that meet a write in flight. A follower that waits for a
// paused leader, or misses its response, may forward the write again. A leader that has lost all
// followers may acknowledge a write that its successor lacks, or repeat one that its successor has.
func (b *builder) meetings() []nemesis.Step {
	const shortestCut, longestCut = 500 * time.Millisecond, 3500 * time.Millisecond
	steps := slices.DeleteFunc([]nemesis.Step{
		{Fault: faultname.Pause, Target: nemesis.Leader, Meets: api.Follower,
			For: b.between(b.ElectionTimeout/4, b.ElectionTimeout/2)},
		{Fault: faultname.PartitionOneWay, Target: nemesis.Follower, Meets: api.Follower,
			For: b.between(shortestCut, longestCut), Params: nemesis.Params{"way": "hear"}},
		{Fault: faultname.PartitionLeader, Target: nemesis.Leader, Meets: string(nemesis.Leader),
			For: 2 * b.ElectionTimeout},
		{Fault: faultname.PartitionOneWay, Target: nemesis.Leader, Meets: string(nemesis.Leader),
			For: b.ElectionTimeout, Params: nemesis.Params{"way": "hear"}},
	}, func(s nemesis.Step) bool {
		return !b.Has(s.Fault) || s.Meets == api.Follower && b.System.OnlyLeader
	})
	b.rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return steps[:min(len(steps), 3)]
}
