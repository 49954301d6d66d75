package walk

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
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
		if !c.allows(m) {
			continue
		}
		maintainsOnlyNode := c.Nodes == 1 && m.fault == maintenance
		if maintainsOnlyNode || capability.Of(c.System).Leaderless {
			m.targets = all
		}
		m.weight *= 0.1 + rng.Float64()
		allowed = append(allowed, m)
	}
	return allowed
}

// allows reports whether a plan for c may have m.
func (c Cluster) allows(m move) bool {
	if m.fault == change {
		return c.MayMake(nemesis.Step{Fault: change, Params: m.params})
	}
	return c.HasFault(m.fault) && nemesis.Fits(faultNamed(m.fault), c.Nodes) && c.supports(m.fault)
}

// MayMake reports whether a walk in c may make the membership change of a step. It also accepts a
// step that undoes its change when it is healed, as in a plan that repeats a part of a walk.
func (c Cluster) MayMake(step nemesis.Step) bool {
	fault := step.Fault
	if fault == change {
		fault = faultname.OfChange(step.Params["do"])
	}
	if !slices.Contains([]string{add, remove, learner, demote}, fault) {
		return false
	}
	changesMembers := c.HasFault(change) || c.HasFault(add)
	return changesMembers && c.supports(fault) && c.supports(change)
}

// supports reports whether the system has the features for a fault, and promises to survive it.
func (c Cluster) supports(fault string) bool {
	return nemesis.Suits(faultNamed(fault), c.System) == nil &&
		!slices.Contains(capability.Of(c.System).Without, fault)
}

func faultNamed(name string) nemesis.Fault {
	f, _ := nemesis.Catalog{}.Configure(name, nil) // it is built in
	return f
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
		result := counts.after(m)
		tooManyMembers := result.voters+result.learners > nodes+maxSpares
		tooFewVoters := result.voters < 2 && m.delta.voters < 0
		if result.learners < 0 || tooManyMembers || tooFewVoters {
			continue
		}
		weight := m.weight
		if m.delta.learners > 0 && counts.learners > 0 {
			weight /= 10 // some stores refuse a second learner
		}
		// Weighted reservoir sampling: each move replaces the choice with the probability weight/sum.
		sum += weight
		if rng.Float64()*sum < weight {
			chosen, ok = m, true
		}
	}
	return chosen, ok
}
