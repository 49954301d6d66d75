package walk

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// The names of faults.
const (
	change      = faultname.MembershipStep
	add         = faultname.MembershipAdd
	remove      = faultname.MembershipRemove
	learner     = faultname.MembershipLearner
	demote      = faultname.MembershipDemote
	transfer    = faultname.MembershipTransfer
	maintenance = faultname.Maintenance
)

// members counts the members of a cluster during a walk. It does not name nodes, since the leader
// is not known until the plan runs.
type members struct{ voters, learners int }

// move is a kind of step.
type move struct {
	fault   string
	params  nemesis.Params
	targets []nemesis.Target
	// delta is how the move changes the numbers of members.
	delta  members
	weight float64 // the relative probability of the move
}

// moves returns the moves that c allows. Each walk has its own weights, so that some walks repeat a
// few moves many times. Adding and promoting a learner have larger weights, since it takes both
// moves to add a voter.
func (c Cluster) moves(rng *rand.Rand) (allowed []move) {
	do := func(what string) nemesis.Params { return nemesis.Params{"do": what} }
	all := []nemesis.Target{nemesis.All}
	singleNode := []nemesis.Target{nemesis.Leader, nemesis.Follower}
	follower := []nemesis.Target{nemesis.Follower}
	faults, capabilities := nemesis.Faults(), capability.Of(c.System)
	for _, m := range []move{
		{change, do("add"), all, members{1, 0}, 2},
		{change, do("add-learner"), all, members{0, 1}, 5},
		{change, do("promote"), all, members{1, -1}, 10},
		{change, do("demote"), singleNode, members{-1, 1}, 2},
		{change, do("remove"), append(singleNode, nemesis.Follower), members{-1, 0}, 3},
		{change, do("remove-learner"), all, members{0, -1}, 1},
		{transfer, nemesis.Params{}, follower, members{}, 1},
		{transfer, nemesis.Params{"race": "yes"}, follower, members{}, 1},
		{maintenance, nemesis.Params{"off": "1h"}, append(singleNode, nemesis.All), members{}, 1},
	} {
		if !c.allows(m, faults, capabilities.Without) {
			continue
		}
		if c.Nodes == 1 && m.fault == maintenance || capabilities.Leaderless {
			m.targets = all
		}
		m.weight *= 0.1 + rng.Float64()
		allowed = append(allowed, m)
	}
	return allowed
}

// allows reports whether a plan for c may have m. without lists the faults that its system rejects.
func (c Cluster) allows(m move, faults []nemesis.Fault, without []string) bool {
	required := cmp.Or(faultname.OfChange(m.params["do"]), m.fault)
	named := func(name string) nemesis.Fault {
		return faults[slices.IndexFunc(faults, func(f nemesis.Fault) bool { return f.Name() == name })]
	}
	return nemesis.Fits(named(m.fault), c.Nodes) &&
		nemesis.Suits(named(required), c.System) == nil &&
		!slices.Contains(without, required) && !slices.Contains(without, m.fault) &&
		(c.HasFault(m.fault) || m.fault == change && c.HasFault(add))
}

// step returns a step that makes the move, without its times and its seed.
func (m move) step(rng *rand.Rand) nemesis.Step {
	return nemesis.Step{Fault: m.fault, Target: m.targets[rng.IntN(len(m.targets))],
		Params: maps.Clone(m.params)}
}

func (counts members) after(m move) members {
	return members{counts.voters + m.delta.voters, counts.learners + m.delta.learners}
}

// maxSpares bounds the growth of a cluster, since each spare node costs a container.
const maxSpares = 2

// next randomly chooses a move for a cluster that began with the given number of nodes. It returns
// false if no move is possible.
func (counts members) next(moves []move, nodes int, rng *rand.Rand) (chosen move, ok bool) {
	sum := 0.0
	for _, m := range moves {
		result, weight := counts.after(m), m.weight
		switch {
		case result.learners < 0, result.voters+result.learners > nodes+maxSpares,
			result.voters < 2 && m.delta.voters < 0:
			continue
		case m.delta.learners > 0 && counts.learners > 0:
			weight /= 10 // some stores refuse a second learner
		}
		// Weighted reservoir sampling: each move replaces the choice with the probability weight/sum.
		if sum += weight; rng.Float64()*sum < weight {
			chosen, ok = m, true
		}
	}
	return chosen, ok
}
