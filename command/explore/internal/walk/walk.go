// Package walk generates random operator actions for a run: single steps that add, promote, demote
// and remove members, transfer leadership, start maintenance work and upgrade nodes. No step is
// undone, so each starts from the cluster that the earlier steps have left.
package walk

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Cluster describes the cluster in which a walk begins.
type Cluster struct {
	Nodes  int // the number of voters
	System sut.System
	// HasFault reports whether the run may inject a fault. The steps of a walk use membership-step,
	// which no group of faults includes, so they are also allowed if the run may inject
	// membership-add.
	HasFault func(fault string) bool
	// CanUpgrade says that the run has a build to upgrade to.
	CanUpgrade bool
}

// A walk has minSteps to maxSteps steps, not counting upgrades.
const minSteps, maxSteps = 3, 12

// Generate returns the steps of a walk between from and to, in order and without IDs, or nil if the
// cluster allows no step. Each step is possible if the earlier steps succeed, and waits for them if
// they are late. With cluster.CanUpgrade, the walk upgrades every member.
func Generate(cluster Cluster, from, to time.Duration, rng *rand.Rand) []nemesis.Step {
	var steps []nemesis.Step
	moves, counts := cluster.moves(rng), members{voters: cluster.Nodes}
	for range minSteps + rng.IntN(maxSteps-minSteps+1) {
		m, ok := counts.next(moves, cluster.Nodes, rng)
		if !ok {
			break
		}
		steps, counts = append(steps, m.step(rng)), counts.after(m)
	}
	if cluster.CanUpgrade {
		steps = cluster.withUpgrades(steps, rng)
	}
	times := []time.Duration{max(from, to)}
	for range steps {
		times = append(times, from+time.Duration(rng.Float64()*float64(max(to-from, 0))))
	}
	slices.Sort(times)
	for i := range steps {
		s := &steps[i]
		s.At, s.For, s.Seed = times[i], max((times[i+1]-times[i])/2, time.Millisecond), rng.Uint64()
		s.Params["when"] = "in-turn"
	}
	return steps
}

// withUpgrades inserts steps that upgrade single nodes, and then a step that upgrades all remaining
// members, whose names are not known until the plan runs. In half of the walks, all upgrades come
// after the other steps. Some non-voters are upgraded between the voters, so that they meet older
// and newer voters.
func (c Cluster) withUpgrades(steps []nemesis.Step, rng *rand.Rand) []nemesis.Step {
	var targets []nemesis.Target
	for _, i := range rng.Perm(c.Nodes)[1:] {
		targets = append(targets, nemesis.Target(fmt.Sprintf("n%d", i+1)))
	}
	upgrade, _ := nemesis.Catalog{}.Configure(nemesis.UpgradeFault, nil) // it is built in
	if nonVoters := (nemesis.Wishes{System: c.System}).NonVoterTargets(upgrade); len(nonVoters) > 0 {
		targets = slices.Insert(targets, rng.IntN(len(targets)+1), nonVoters[rng.IntN(len(nonVoters))])
	}
	earliest := len(steps) * rng.IntN(2)
	var places []int
	for range len(targets) + 1 {
		places = append(places, earliest+rng.IntN(len(steps)-earliest+1))
	}
	slices.Sort(places)
	for i, t := range append(targets, nemesis.All) {
		steps = slices.Insert(steps, places[i]+i,
			nemesis.Step{Fault: nemesis.UpgradeFault, Target: t, Params: nemesis.Params{}})
	}
	return steps
}

// Replaces reports whether walks cover f, so that a search need not add it to a plan separately.
func Replaces(f nemesis.Fault) bool {
	return slices.Contains([]string{change, add, remove, learner, demote,
		faultname.MembershipRotate,
		nemesis.UpgradeFault}, f.Name())
}
