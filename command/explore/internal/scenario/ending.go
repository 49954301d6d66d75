package scenario

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// EndingTime bounds the planned time that [End] adds after the last heal of a plan. The run takes
	// as much longer as the cluster needs.
	EndingTime = time.Second
	// finishTime is the part of EndingTime for [builder.finish].
	finishTime = 600 * time.Millisecond
	// headStart is how long before the last heals the nodes outside the minimal quorum are broken.
	headStart = 50 * time.Millisecond
	// demandText describes [builder.leaveMinimalQuorum] in the table of scenarios.
	demandText = "a minimal quorum that includes the subject must be available"
)

// End appends the liveness phase, which ends every run of a search, to plan, and numbers the steps.
// The liveness phase begins at the last heal of plan:
//
//  1. Only a minimal quorum is healed, and must serve.
//  2. All nodes are healed, and must serve.
//  3. Other nodes lead in turn, without a restart.
//  4. All nodes are restarted at once, unless [Cluster.SkipRestart] is set.
//
// A part that the cluster does not allow is left out. If a step of plan keeps a majority, so does
// the liveness phase. The time limit of the run must leave [EndingTime] after plan.
func End(plan nemesis.Schedule, cluster Cluster, rng *rand.Rand) nemesis.Schedule {
	b := builder{Cluster: cluster, rng: rng, steps: slices.Clone(plan.Steps), scenario: timing.Ending}
	lastHeal, lastStart := baselineTime, time.Duration(0)
	for _, s := range plan.Steps {
		lastHeal, lastStart = max(lastHeal, s.At+s.For), max(lastStart, s.At)
		b.KeepMajority = b.KeepMajority || s.KeepMajority
	}
	// A node that has missed a membership change may not know the rest of the majority, so the
	// whole cluster recovers first.
	membersChanged := b.usesFamily("membership")
	b.now = lastHeal + gap
	if !membersChanged && !b.KeepMajority {
		b.now = max(lastHeal-headStart, lastStart+time.Millisecond)
	}
	if cluster.Nodes >= 3 || membersChanged {
		// The quorum usually includes the node that was hit last.
		b.leaveMinimalQuorum([]nemesis.Target{others, others, others, nemesis.Minority}[rng.IntN(4)])
	}
	b.now = max(b.now, lastHeal+gap)
	b.finish()
	plan.Steps = b.steps
	return plan.Number()
}

// EndAlone returns a plan whose last step begins after all other steps are healed. If that of plan
// does not, it is repeated then.
func EndAlone(plan nemesis.Schedule) nemesis.Schedule {
	n := len(plan.Steps)
	last, quiet := plan.Steps[n-1], time.Duration(0)
	for _, s := range plan.Steps[:n-1] {
		quiet = max(quiet, s.At+s.For+gap)
	}
	if last.At >= quiet {
		return plan
	}
	last.At = max(quiet, last.At+last.For+gap)
	plan.Steps = append(slices.Clip(plan.Steps), last)
	return plan.Number()
}

// leaveMinimalQuorum injects a fault into the outsiders, the nodes outside a minimal quorum, and
// then heals the active steps. The nemesis heals the outsiders only when clients are served, so the
// quorum must serve alone. The fault may also hit non-voters that the cluster claims not to need.
func (b *builder) leaveMinimalQuorum(outsiders nemesis.Target, active ...step) {
	var outsiderSteps []step
	if fault, ok := b.chooseFault(kill, kill, pause, partition); ok {
		if spare, ok := b.nonVoter(fault, true); ok {
			outsiders += "+" + spare
		}
		outsiderSteps = append(outsiderSteps, b.begin(fault, outsiders))
	}
	b.end(active...)
	b.wait(100*time.Millisecond, 300*time.Millisecond)
	b.end(outsiderSteps...)
}

// finish lets other nodes lead, and restarts all nodes, since many bugs leave data from which a
// node cannot start. The nemesis begins each step only when the cluster has recovered.
func (b *builder) finish() {
	b.scenario = timing.Ending
	b.changeLeaders()
	restarts := []string{killAll}
	if !b.has(killAll) {
		restarts = []string{kill}
	}
	// A power loss needs crashfs, which is slower, so it is only for plans that already use disk
	// faults.
	if b.usesFamily("disk") {
		restarts = append(restarts, powerLoss)
	}
	if fault, ok := b.chooseFault(restarts...); ok && !b.KeepMajority && !b.SkipRestart {
		b.end(b.begin(fault, nemesis.All))
	}
}

// changeLeaders changes the leader several times. No process exits, so a process may lead again
// with its in-memory state from an earlier term. A leader that is cut off keeps entries that its
// successor replaces, so that logs diverge.
func (b *builder) changeLeaders() {
	endSoon := func(s step) {
		b.wait(50*time.Millisecond, 100*time.Millisecond)
		b.end(s)
	}
	changeLeader := func(target nemesis.Target, faults ...string) {
		if fault, ok := b.chooseFault(faults...); ok {
			endSoon(b.begin(fault, target))
		}
	}
	hitsPrimary := func(fault string) bool {
		return b.NonVoters != nil && b.has(fault) &&
			slices.Contains(b.NonVoters(fault, true), nemesis.Primary)
	}
	switch {
	case hitsPrimary(partition) || hitsPrimary(pause):
		changeLeader(nemesis.Primary, partition, partition, pause)
	case b.Leaderless:
	case b.ShortEnding && b.Nodes >= 3 && (b.has(partition) || b.has(pause)):
		changeLeader(nemesis.Leader, partition, partition, pause)
	case b.Nodes >= 2 && b.has(transfer):
		changeLeader(subject, transfer)
		changeLeader(nemesis.Leader, partition)
		changeLeader(subject, transfer)
		endSoon(b.begin(transfer, nemesis.Follower, "race", []string{"no", "yes"}[b.rng.IntN(2)]))
	case b.Nodes >= 3: // each turn costs an election
		changeLeader(nemesis.Leader, pause, partition)
		changeLeader(nemesis.Leader, partition)
	}
}

// chooseFault randomly chooses one of the faults that the cluster has; ok is false if it has none
// of them.
func (b *builder) chooseFault(faults ...string) (fault string, ok bool) {
	faults = slices.DeleteFunc(faults,
		func(f string) bool { return !b.has(f) || f == partition && b.Nodes < 3 })
	if len(faults) == 0 {
		return "", false
	}
	return faults[b.rng.IntN(len(faults))], true
}

// usesFamily reports whether the steps have a fault of a family, other than a leadership transfer.
func (b *builder) usesFamily(family string) bool {
	return slices.ContainsFunc(nemesis.Schedule{Steps: b.steps}.Faults(),
		func(f nemesis.Fault) bool { return f.Family() == family && f.Name() != transfer })
}
