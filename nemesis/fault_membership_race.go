package nemesis

import (
	"context"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// raceAdmins sends two membership changes to the leader at the same time, as two independent
// administrators might: the first adds a node, and the second removes the target. The system may
// carry out both changes, one change or none, in any order. Healing restores the members.
func raceAdmins(ctx context.Context, env *Env, _ *chooser, target []sut.NodeID) (Effect, error) {
	newcomers, err := env.newcomers(1, false)
	if err != nil {
		return Effect{}, err
	}
	held := slices.Concat(newcomers, env.members.hold(target))
	eff := Effect{Nodes: slices.Concat(target, newcomers)}
	eff.Undo = func(ctx context.Context) (any, error) {
		env.members.change.Lock()
		err := env.refresh(ctx)
		env.members.change.Unlock()
		if err != nil {
			return nil, err
		}
		leaving := stillMembers(env, newcomers, nil)
		return env.restoreMembers(ctx, env.removedMembers(target), leaving, held)
	}
	env.members.change.Lock()
	defer env.members.change.Unlock()
	if env.members.open != nil {
		return Effect{Undo: func(ctx context.Context) (any, error) {
			return env.release(ctx, held, nil)
		}}, errOpenStep
	}
	now := env.ids()
	addFirst := env.addFirst(newcomers)
	_, err = env.leader(ctx)
	if err == nil && !addFirst {
		err = env.start(ctx, newcomers[0], now)
	}
	if err != nil {
		return eff, err
	}
	added, removed := sorted(union(now, newcomers)), without(now, target)
	for _, possible := range [][]sut.NodeID{added, removed, without(added, target)} {
		env.members.begin(possible)
	}
	var both sync.WaitGroup
	var unknown [2]bool
	for i, want := range [][]sut.NodeID{added, removed} {
		both.Go(func() { // either may be refused
			_, unknown[i], _ = env.requestMembers(ctx, want, env.topology().Learners,
				retry{defaultRetry.try, defaultRetry.try})
		})
	}
	both.Wait()
	if unknown[0] || unknown[1] {
		return eff, nil // a change may still happen; healing finds out
	}
	err = env.refresh(ctx)
	if err == nil && addFirst && slices.Contains(env.ids(), newcomers[0]) {
		err = env.start(ctx, newcomers[0], env.ids())
	}
	return eff, err
}
