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
	joining, err := env.changer().reserveSpares(1, false)
	if err != nil {
		return Effect{}, err
	}
	reserved := slices.Concat(joining, env.members().tryReserve(target))
	eff := Effect{Nodes: slices.Concat(target, joining)}
	eff.Undo = func(ctx context.Context) (any, error) {
		env.changer().changeMu.Lock()
		err := env.changer().refreshMembers(ctx)
		env.changer().changeMu.Unlock()
		if err != nil {
			return nil, err
		}
		leaving := stillMembers(env, joining, nil)
		return env.changer().restoreMembers(ctx, env.members().removedMembers(target), leaving, reserved)
	}
	env.changer().changeMu.Lock()
	defer env.changer().changeMu.Unlock()
	if env.changer().openChange != nil {
		return Effect{Undo: func(ctx context.Context) (any, error) {
			return env.changer().release(ctx, reserved, nil)
		}}, errOpenChange
	}
	voters := env.voters()
	addFirst := env.changer().mustAddFirst(joining)
	_, err = env.awaitLeader(ctx)
	if err == nil && !addFirst {
		err = env.changer().startJoining(ctx, joining[0], voters)
	}
	if err != nil {
		return eff, err
	}
	afterAdd, afterRemove := sorted(union(voters, joining)), without(voters, target)
	for _, possible := range [][]sut.NodeID{afterAdd, afterRemove, without(afterAdd, target)} {
		env.members().addPending(possible)
	}
	brief := defaultRetry
	brief.total = brief.perAttempt // a request that times out is not repeated
	var both sync.WaitGroup
	var unknown [2]bool
	for i, want := range [][]sut.NodeID{afterAdd, afterRemove} {
		both.Go(func() { // either may be refused
			_, unknown[i], _ = env.changer().requestMembers(ctx, want, env.topology().Learners, brief)
		})
	}
	both.Wait()
	if unknown[0] || unknown[1] {
		return eff, nil // a change may still happen; healing finds out
	}
	err = env.changer().refreshMembers(ctx)
	if err == nil && addFirst && slices.Contains(env.voters(), joining[0]) {
		err = env.changer().startJoining(ctx, joining[0], env.voters())
	}
	return eff, err
}
