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

// crashLimit is the time after which [crashNewcomer] starts no further trial.
const crashLimit = 5 * time.Second

var (
	// shortRetry is for adding a newcomer whose process was killed.
	shortRetry = retry{300 * time.Millisecond, 300 * time.Millisecond}
	// longRetry is for a change that must succeed with a single request.
	longRetry = retry{20 * time.Second, 20 * time.Second}
)

// crashNewcomer adds a node that crashes while it joins, or adds one while a member is down, as can
// happen to any operator. No other fault is in effect, so every change that does not need the
// crashed node must succeed.
func crashNewcomer(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	newcomers, err := env.newcomers(2, false)
	if err != nil {
		return Effect{}, err
	}
	newcomers = sorted(newcomers)
	eff := Effect{Nodes: slices.Concat(target, newcomers)}
	eff.Undo = func(ctx context.Context) (any, error) {
		err := env.impose(ctx, c.step.piece(), nil)
		if leaving := stillMembers(env, newcomers, nil); err == nil && len(leaving) > 0 {
			err = env.change(ctx, nil, leaving)
		}
		if err != nil {
			return nil, err
		}
		env.members.reserve(newcomers, false)
		return map[string]any{"members": env.ids()}, env.endRemoved(ctx, newcomers)
	}
	env.members.change.Lock()
	defer env.members.change.Unlock()
	j := join{env: env, step: c.step, members: env.ids(), id: newcomers[0]}
	trials := []func(context.Context) error{
		j.restartAndAdd,
		j.killAndAdd, // then the old members are restored
		func(ctx context.Context) error { return j.addAnother(ctx, newcomers[1], target[0]) },
		func(ctx context.Context) error { return j.addWhileDown(ctx, target[0]) },
	}
	began := time.Now()
	order := choose(c, "order", func(rng *rand.Rand) []int { return rng.Perm(len(trials)) })
	j.killDelay = choose(c, "lives", func(rng *rand.Rand) time.Duration {
		return time.Duration(rng.IntN(50)) * time.Millisecond
	})
	for _, n := range order {
		if time.Since(began) > crashLimit {
			break // on a busy machine elections take long, and other faults wait
		}
		if err := trials[n](ctx); err != nil {
			return eff, err
		}
		if err := env.setMembers(ctx, j.members, longRetry); err != nil {
			return eff, err
		}
		if err := env.endRemoved(ctx, newcomers); err != nil {
			return eff, err
		}
	}
	return eff, nil
}

// addWithMemberDown adds a newcomer while a member is down. The other members are a majority before
// and after that, so the change must succeed.
func addWithMemberDown(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error) {
	newcomers, err := env.newcomers(1, false)
	if err != nil {
		return Effect{}, err
	}
	eff := Effect{Nodes: slices.Concat(target, newcomers), Undo: env.removeNewcomer(newcomers, false)}
	env.members.change.Lock()
	defer env.members.change.Unlock()
	err = env.restart(ctx, c.step, target, func() error {
		return env.changeLocked(ctx, newcomers, nil, longRetry)
	})
	env.members.reserve(newcomers, err != nil)
	return eff, err
}

// join is the attempt of a newcomer to become a member.
type join struct {
	env       *Env
	step      Step
	members   []sut.NodeID
	id        sut.NodeID
	killDelay time.Duration // from its first response until it is killed
}

func (j *join) with(id sut.NodeID) []sut.NodeID { return append(slices.Clone(j.members), id) }

// restartAndAdd kills the newcomer and starts it again while the cluster waits for it, after longer
// than an election takes.
func (j *join) restartAndAdd(ctx context.Context) error {
	if err := j.killAndAdd(ctx); err != nil {
		return err
	}
	started := make(chan error, 1)
	go func() {
		wait.Sleep(ctx, 600*time.Millisecond)
		started <- j.env.start(ctx, j.id, j.members)
	}()
	err := j.env.setMembers(ctx, j.with(j.id), longRetry)
	return errors.Join(<-started, err)
}

// addAnother kills the newcomer and adds another node instead, after a leadership transfer to
// successor, which knows the change only from its log.
func (j *join) addAnother(ctx context.Context, other, successor sut.NodeID) error {
	if err := j.killAndAdd(ctx); err != nil {
		return err
	}
	if via := j.env.currentLeader(ctx); via != "" && via != successor {
		_ = j.env.transfer(ctx, via, successor) // it may remain the leader
	}
	if err := j.env.start(ctx, other, j.members); err != nil {
		return err
	}
	return j.env.setMembers(ctx, j.with(other), longRetry)
}

// addWhileDown adds the newcomer while a member is down.
func (j *join) addWhileDown(ctx context.Context, member sut.NodeID) error {
	if err := j.env.start(ctx, j.id, j.members); err != nil {
		return err
	}
	return j.env.restart(ctx, j.step, []sut.NodeID{member}, func() error {
		return j.env.setMembers(ctx, j.with(j.id), longRetry)
	})
}

// killAndAdd starts the newcomer, kills it soon after it responds, and asks the cluster to add it.
func (j *join) killAndAdd(ctx context.Context) error {
	if err := j.env.start(ctx, j.id, j.members); err != nil {
		return err
	}
	begins, cancel := j.env.within(ctx, verifyLimit)
	defer cancel()
	err := poll(begins, func() bool { _, err := j.env.Admin.Status(begins, j.id); return err == nil })
	if err != nil {
		return fmt.Errorf("%s does not answer: %w", j.id, err)
	}
	wait.Sleep(ctx, j.killDelay)
	if err := j.env.Cluster.Host(j.id).Signal(ctx, cluster.Kill); err != nil {
		return err
	}
	if err := j.env.setMembers(ctx, j.with(j.id), shortRetry); Skipped(err) {
		return err
	}
	return nil // it may be a member or not
}
