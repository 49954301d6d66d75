package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// Roles such as [Leader] and [Follower] select only voters. If a cluster has several kinds of node,
// such as storage nodes and gateways, random plans reach the others through targets such as
// "one-gateway". This file chooses those targets.

// NonVoterTargets returns the targets that random plans use to inject f into nodes that do not
// vote. With KeepMajority, it omits targets whose loss would make the cluster unavailable.
func (w Wishes) NonVoterTargets(f Fault) (targets []Target) {
	for _, k := range nodeKindsOf(w.System) {
		if !k.Votes {
			targets = append(targets, w.targetsIn(k, f)...)
		}
	}
	return targets
}

// kindTargets returns the targets for f in all [Wishes.targetedKinds]. A target that is listed
// twice is chosen twice as often.
func (w Wishes) kindTargets(f Fault) (targets []Target) {
	for _, k := range w.targetedKinds() {
		targets = append(targets, w.targetsIn(k, f)...)
	}
	return targets
}

// targetedKinds returns the kinds of node that need targets of their own. If only the first kind
// votes, it is omitted, since the roles always select its nodes.
func (w Wishes) targetedKinds() []nodeKind {
	all := nodeKindsOf(w.System)
	if len(all) > 0 && !slices.ContainsFunc(all[1:], func(k nodeKind) bool { return k.Votes }) {
		return all[1:]
	}
	return all
}

// targetsIn returns the targets for f among the nodes of kind k. A built-in fault that can target a
// follower or a minority is taken to work on any node with the required trait. The result is nil
// for other faults, and if the user has chosen the targets.
func (w Wishes) targetsIn(k nodeKind, f Fault) (targets []Target) {
	def := definitionOf(f)
	keepsTargets := def.userTargets != nil || def.custom != nil || def.prefersVoters
	hitsAnyNode := slices.Contains(def.targets, Follower) || slices.Contains(def.targets, Minority)
	if keepsTargets || !hitsAnyNode || !k.has(def.requiredTrait()) || len(k.Nodes) == 0 {
		return nil
	}
	mayHit := func(ids []sut.NodeID) bool { return !w.KeepMajority || w.worksWithout(ids) }
	if mayHit(k.Nodes[:1]) {
		targets = append(targets, k.targetOne(), k.targetOne())
		if k.hasPrimary {
			targets = append(targets, Primary, Primary)
		}
	}
	if len(k.Nodes) > 1 && slices.ContainsFunc(def.targets, isSeveral) && mayHit(k.Nodes) {
		targets = append(targets, k.targetAll())
	}
	return targets
}

func isSeveral(t Target) bool { return t == Minority || t == All }

// worksWithout reports whether the cluster must be available while some nodes are down.
func (w Wishes) worksWithout(down []sut.NodeID) bool {
	caps := capability.Of(w.System)
	t := topology.Topology[sut.NodeID]{Kinds: caps.Kinds, Sharded: caps.Sharded}
	for _, k := range caps.Kinds {
		t.Voters = append(t.Voters, caps.Kinds.Voting(k.Nodes)...)
	}
	return t.OwesService(func(id sut.NodeID) bool { return slices.Contains(down, id) },
		func(_, _ sut.NodeID) bool { return false })
}

// excludesSomeVoters reports whether some voters lack the trait that f requires.
func (w Wishes) excludesSomeVoters(f Fault) bool {
	return slices.ContainsFunc(nodeKindsOf(w.System), func(k nodeKind) bool {
		return k.Votes && !k.has(definitionOf(f).requiredTrait())
	})
}

// kindSlot is an extra time slot that each round of a plan has for one kind of node. It replaces no
// other step, so the voters still get every fault.
type kindSlot struct {
	kind   nodeKind
	faults []Fault // that can hit the kind; never empty
}

// kindSlots returns a slot for each targeted kind of node that one of the faults can hit.
func (w Wishes) kindSlots(faults []Fault) (slots []kindSlot) {
	for _, k := range w.targetedKinds() {
		eligible := slices.DeleteFunc(slices.Clone(faults),
			func(f Fault) bool { return len(w.targetsIn(k, f)) == 0 })
		if len(eligible) > 0 {
			slots = append(slots, kindSlot{k, eligible})
		}
	}
	return slots
}

// step generates the step for the slot. The first round may be the only round, so there it prefers
// the strongest test: a fault that takes the node out of service, with the primary as its target.
func (t kindSlot) step(w Wishes, firstRound bool, duration time.Duration, rng *rand.Rand) Step {
	faults := prefer(t.faults, func(f Fault) bool {
		return !firstRound ||
			definitionOf(f).harms.Any(history.EndsProcess|history.PausesProcess|history.CutsLinks)
	})
	f := faults[rng.IntN(len(faults))]
	targets := prefer(w.targetsIn(t.kind, f), func(t Target) bool {
		return !firstRound || t == Primary
	})
	return w.step(f, duration, rng).withTarget(targets[rng.IntN(len(targets))])
}
