package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// NonVoterTargets returns the targets with which random plans aim f at nodes that do not vote. With
// KeepMajority, the cluster must be available without the nodes of any one of these targets.
func (w Wishes) NonVoterTargets(f Fault) (targets []Target) {
	for _, k := range nodeKindsOf(w.System) {
		if !k.Votes {
			targets = append(targets, w.targetsIn(k, f)...)
		}
	}
	return targets
}

// kindTargets returns the targets with which random plans aim f at kinds of node, besides the
// fault's own targets. A target that is listed twice is chosen twice as often.
func (w Wishes) kindTargets(f Fault) (targets []Target) {
	for _, k := range w.aimedKinds() {
		targets = append(targets, w.targetsIn(k, f)...)
	}
	return targets
}

// aimedKinds returns the kinds of node that a plan has to aim at. If only one kind votes, the roles
// are sure to hit that kind.
func (w Wishes) aimedKinds() []nodeKind {
	all := nodeKindsOf(w.System)
	if len(all) > 0 && !slices.ContainsFunc(all[1:], func(k nodeKind) bool { return k.Votes }) {
		return all[1:]
	}
	return all
}

// targetsIn returns the [Wishes.kindTargets] of one kind. A fault that can hit a follower can hit
// any node, unless the user has chosen its targets.
func (w Wishes) targetsIn(k nodeKind, f Fault) (targets []Target) {
	data := dataOf(f)
	if data.chosenTargets != nil || data.custom != nil || data.prefersVoters ||
		!slices.Contains(data.targets, Follower) && !slices.Contains(data.targets, Minority) ||
		!k.has(data.requirement()) || len(k.Nodes) == 0 {
		return nil
	}
	mayHit := func(ids []sut.NodeID) bool { return !w.KeepMajority || w.worksWithout(ids) }
	if mayHit(k.Nodes[:1]) {
		targets = append(targets, k.one(), k.one())
		if k.hasPrimary {
			targets = append(targets, Primary, Primary)
		}
	}
	if len(k.Nodes) > 1 && slices.ContainsFunc(data.targets, isSeveral) && mayHit(k.Nodes) {
		targets = append(targets, k.all())
	}
	return targets
}

func isSeveral(t Target) bool { return t == Minority || t == All }

// worksWithout reports whether the cluster must be available while some nodes are down.
func (w Wishes) worksWithout(down []sut.NodeID) bool {
	has := capability.Of(w.System)
	t := topology.Topology[sut.NodeID]{Kinds: has.Kinds, Sharded: has.Sharded}
	for _, k := range has.Kinds {
		t.Voters = append(t.Voters, has.Kinds.Voting(k.Nodes)...)
	}
	return t.OwesService(func(id sut.NodeID) bool { return slices.Contains(down, id) },
		func(_, _ sut.NodeID) bool { return false })
}

// missesVoters reports whether the roles may resolve to nodes that f cannot hit.
func (w Wishes) missesVoters(f Fault) bool {
	return slices.ContainsFunc(nodeKindsOf(w.System), func(k nodeKind) bool {
		return k.Votes && !k.has(dataOf(f).requirement())
	})
}

// kindTurn is the step that each round of a plan has for a kind of node. It is an additional step,
// so that the voters still get every fault.
type kindTurn struct {
	kind   nodeKind
	faults []Fault // that can hit the kind; never empty
}

// kindTurns returns a turn for each kind of node that one of the faults can hit.
func (w Wishes) kindTurns(faults []Fault) (turns []kindTurn) {
	for _, k := range w.aimedKinds() {
		able := slices.DeleteFunc(slices.Clone(faults),
			func(f Fault) bool { return len(w.targetsIn(k, f)) == 0 })
		if len(able) > 0 {
			turns = append(turns, kindTurn{k, able})
		}
	}
	return turns
}

// step generates the step of the turn. The first round may be the only round, so it prefers a fault
// that takes the node out of service, and the primary.
func (t kindTurn) step(w Wishes, firstRound bool, duration time.Duration, rng *rand.Rand) Step {
	faults := filter(t.faults, func(f Fault) bool {
		return !firstRound ||
			dataOf(f).harms.Any(history.EndsProcess|history.PausesProcess|history.CutsLinks)
	})
	f := faults[rng.IntN(len(faults))]
	targets := filter(w.targetsIn(t.kind, f), func(t Target) bool {
		return !firstRound || t == Primary
	})
	return w.step(f, duration, rng).at(targets[rng.IntN(len(targets))])
}
