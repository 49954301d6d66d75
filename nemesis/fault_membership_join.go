package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// joinCasesBudget is the time after which [crashJoiningNode] starts no further case.
const joinCasesBudget = 5 * time.Second

var (
	// shortRetry is for adding a joining node whose process was killed.
	shortRetry = retryPolicy{300 * time.Millisecond, 300 * time.Millisecond}
	// longRetry is for a change that must succeed with a single request.
	longRetry = retryPolicy{20 * time.Second, 20 * time.Second}
)

// crashJoiningNode runs several cases in random order, in which a node crashes while it joins, or
// joins while a member is down. It restores the members after each case. No other fault is in
// effect, so every change that does not need the crashed node must succeed.
func crashJoiningNode(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	joining, err := env.changer().reserveSpares(2, false)
	if err != nil {
		return Effect{}, err
	}
	joining = sorted(joining)
	eff := Effect{Nodes: slices.Concat(target, joining)}
	eff.Undo = func(ctx context.Context) (any, error) {
		err := env.apply(ctx, c.step.partID(), nil)
		if leaving := stillMembers(env, joining, nil); err == nil && len(leaving) > 0 {
			err = env.changer().changeVoters(ctx, nil, leaving)
		}
		if err != nil {
			return nil, err
		}
		env.members().setReserved(joining, false)
		return map[string]any{"members": env.voters()}, env.changer().killRemoved(ctx, joining)
	}
	env.changer().changeMu.Lock()
	defer env.changer().changeMu.Unlock()
	j := joinAttempt{env: env, step: c.step, members: env.voters(), id: joining[0]}
	cases := []func(context.Context) error{
		j.restartAndAdd,
		j.killAndAdd, // then the old members are restored
		func(ctx context.Context) error { return j.addAnother(ctx, joining[1], target[0]) },
		func(ctx context.Context) error { return j.addWhileDown(ctx, target[0]) },
	}
	began := time.Now()
	order := choose(c, "order", func(rng *rand.Rand) []int { return rng.Perm(len(cases)) })
	j.killDelay = choose(c, "lives", func(rng *rand.Rand) time.Duration {
		return time.Duration(rng.IntN(50)) * time.Millisecond
	})
	for _, n := range order {
		if time.Since(began) > joinCasesBudget {
			break // on a busy machine elections take long, and other faults wait
		}
		if err := cases[n](ctx); err != nil {
			return eff, err
		}
		if err := env.changer().setMembers(ctx, j.members, longRetry); err != nil {
			return eff, err
		}
		if err := env.changer().killRemoved(ctx, joining); err != nil {
			return eff, err
		}
	}
	return eff, nil
}

// addWithMemberDown adds a joining node while a member is down. The other members are a majority
// before and after that, so the change must succeed.
func addWithMemberDown(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	joining, err := env.changer().reserveSpares(1, false)
	if err != nil {
		return Effect{}, err
	}
	eff := Effect{Nodes: slices.Concat(target, joining), Undo: env.changer().undoJoin(joining, false)}
	env.changer().changeMu.Lock()
	defer env.changer().changeMu.Unlock()
	err = env.restart(ctx, c.step, target, func() error {
		return env.changer().changeVotersLocked(ctx, joining, nil, longRetry)
	})
	env.members().setReserved(joining, err != nil)
	return eff, err
}

// joinAttempt holds the state that the cases of [crashJoiningNode] share.
type joinAttempt struct {
	env       *Env
	step      Step
	members   []sut.NodeID  // the voters before each case
	id        sut.NodeID    // the joining node
	killDelay time.Duration // from its first response until it is killed
}

func (j *joinAttempt) membersPlus(id sut.NodeID) []sut.NodeID {
	return append(slices.Clone(j.members), id)
}

// restartAndAdd kills the joining node, and starts it again while a request to add it is pending.
// The node stays down for longer than an election takes.
func (j *joinAttempt) restartAndAdd(ctx context.Context) error {
	if err := j.killAndAdd(ctx); err != nil {
		return err
	}
	started := make(chan error, 1)
	go func() {
		wait.Sleep(ctx, 600*time.Millisecond)
		started <- j.env.changer().startJoining(ctx, j.id, j.members)
	}()
	err := j.env.changer().setMembers(ctx, j.membersPlus(j.id), longRetry)
	return errors.Join(<-started, err)
}

// addAnother kills the joining node during its addition, and adds another node instead. In between
// it transfers leadership to successor, so that the leader knows the first change only from its
// log.
func (j *joinAttempt) addAnother(ctx context.Context, other, successor sut.NodeID) error {
	if err := j.killAndAdd(ctx); err != nil {
		return err
	}
	if via := j.env.currentLeader(ctx); via != "" && via != successor {
		_ = j.env.changer().transfer(ctx, via, successor) // it may remain the leader
	}
	if err := j.env.changer().startJoining(ctx, other, j.members); err != nil {
		return err
	}
	return j.env.changer().setMembers(ctx, j.membersPlus(other), longRetry)
}

// addWhileDown adds the joining node while a member is down.
func (j *joinAttempt) addWhileDown(ctx context.Context, member sut.NodeID) error {
	if err := j.env.changer().startJoining(ctx, j.id, j.members); err != nil {
		return err
	}
	return j.env.restart(ctx, j.step, []sut.NodeID{member}, func() error {
		return j.env.changer().setMembers(ctx, j.membersPlus(j.id), longRetry)
	})
}

// killAndAdd starts the joining node, kills it soon after it responds, and asks the cluster to add
// it.
func (j *joinAttempt) killAndAdd(ctx context.Context) error {
	if err := j.env.changer().startJoining(ctx, j.id, j.members); err != nil {
		return err
	}
	bootCtx, cancel := j.env.withTimeout(ctx, verifyTimeout)
	defer cancel()
	err := poll(bootCtx, func() bool {
		_, err := j.env.Admin.Status(bootCtx, j.id)
		return err == nil
	})
	if err != nil {
		return fmt.Errorf("%s does not answer: %w", j.id, err)
	}
	wait.Sleep(ctx, j.killDelay)
	if err := j.env.Cluster.Host(j.id).Signal(ctx, cluster.Kill); err != nil {
		return err
	}
	if err := j.env.changer().setMembers(ctx, j.membersPlus(j.id), shortRetry); Skipped(err) {
		return err
	}
	return nil // it may be a member or not
}
