package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// finalWaitLimit returns the timeout for a wait at the end of the run. Normally the timeout is
// limit. If the history already proves an outage, a long wait would add nothing, so the timeout is
// short. That is the case if no operation has succeeded since the final heal, or if the wait for
// recovery has timed out.
func (in *interpreter) finalWaitLimit(limit time.Duration) time.Duration {
	if in.healed && in.service.sinceFault.IsEmpty() {
		return timing.ShortWait
	}
	if in.sawOutage && !in.worksOnEveryNode() {
		return min(limit, timing.ShortWait)
	}
	return limit
}

// maxLateOperations bounds the operations of [run.finishRequired].
const maxLateOperations = 40

// finishRequired runs the remaining operations that the checkers need; see [Test.HasRequired]. A
// run with a low rate may not have reached them. finishRequired takes at most as long as the work
// phase.
func (r *run) finishRequired(ctx context.Context, in *interpreter) error {
	if r.HasRequired == nil {
		return nil
	}
	end := r.now() + min(r.times().Work, in.finalWaitLimit(r.times().Work))
	ops := generator.Unless(in.tooManyCrashed, generator.Until(end, r.Operations))
	for i := 0; i < maxLateOperations && r.HasRequired(); i++ {
		if err := in.run(ctx, generator.Limit(1, ops), false); err != nil {
			return err
		}
	}
	return nil
}

// runFinalReads makes the final reads. If reads may be stale, it repeats them in rounds until the
// cluster has converged, or until a round has begun after the recovery limit. Checkers use only the
// last round.
func (r *run) runFinalReads(ctx context.Context, in *interpreter) error {
	r.Stopwatch.Begin("final reads")
	err := errors.Join(r.finishRequired(ctx, in), in.requests.FinishWrites(ctx))
	if err != nil || ctx.Err() != nil {
		return err
	}
	in.addFinalWorkers()
	end := r.now() + r.times().RecoveryLimit
	for pause := retryPause; ; pause *= 2 {
		isLastRound := r.Converged == nil || r.now() >= end
		if err := in.beginPhase("final"); err != nil {
			return err
		}
		if err := r.readEverywhere(ctx, in, r.Final()); err != nil || ctx.Err() != nil {
			return err
		}
		if isLastRound {
			return r.rereadLostKeys(ctx, in)
		}
		if err := in.rec.Flush(); err != nil || r.Converged(ctx) {
			return err
		}
		r.Stopwatch.Doing(timing.Waiting(r.times().RecoveryLimit, "reads to return every write"))
		wait.Sleep(ctx, min(pause, end-r.now()))
	}
}

// rereads is how often each node is asked again for a key that seems to have lost a write. If half
// of all reads are stale, one key in a million still seems lost afterwards.
const rereads = 20

// rereadLostKeys repeats the final reads of [Test.LostKeys]. Checkers report only a few keys at a
// time, so it asks again until they name no new key.
func (r *run) rereadLostKeys(ctx context.Context, in *interpreter) error {
	unread := r.Final()
	if r.LostKeys == nil {
		return nil
	}
	for {
		if err := in.rec.Flush(); err != nil {
			return err
		}
		keys := r.LostKeys(ctx)
		isLost := func(op history.Op) bool { return slices.Contains(keys, op.Key) }
		reads := slices.DeleteFunc(slices.Clone(unread), func(op history.Op) bool { return !isLost(op) })
		if len(reads) == 0 {
			return nil
		}
		if err := r.readEverywhere(ctx, in, slices.Repeat(reads, rereads)); err != nil {
			return err
		}
		unread = slices.DeleteFunc(slices.Clone(unread), isLost)
	}
}

// readEverywhere carries out reads on every member that serves, until they succeed or stall.
func (r *run) readEverywhere(ctx context.Context, in *interpreter, reads []history.Op) error {
	limit := in.finalWaitLimit(r.times().ServiceWait())
	r.Stopwatch.Doing(timing.Waiting(limit, "each of the final reads"))
	return in.run(ctx, generator.Unless(in.tooManyCrashed,
		&untilStalled{Generator: r.finalReads(in, reads), limit: limit}), false)
}

// finalReads returns a generator that carries out reads on every member that serves.
func (r *run) finalReads(in *interpreter, reads []history.Op) generator.Generator {
	if r.system.OnlyLeader {
		return &toLeader{Generator: generator.EachUntilOk(reads, history.Never, retryPause), in: in}
	}
	var ops []history.Op
	for _, op := range reads {
		for _, op.Node = range in.survivors(in.serving) {
			if !r.system.IsOutside(r.system.GroupOf(op.Key), sut.NodeID(op.Node)) {
				ops = append(ops, op)
			}
		}
	}
	return generator.EachUntilOk(ops, history.Never, retryPause)
}

// untilStalled is a generator that ends when no final read has completed within limit. A fixed
// deadline would cut off the reads of a correct store that is slow or has many keys.
type untilStalled struct {
	generator.Generator
	limit time.Duration
	// deadline is reset to 0 whenever a read completes, and set again by the next call of Next.
	deadline time.Duration
}

// Next implements [generator.Generator].
func (u *untilStalled) Next(now time.Duration, worker int) (history.Op, generator.State) {
	u.deadline = cmp.Or(u.deadline, now+u.limit)
	return generator.Until(u.deadline, u.Generator).Next(now, worker)
}

// Update implements [generator.Generator].
func (u *untilStalled) Update(done history.Op) {
	if done.IsLast() { // the key needs no further final read, which counts as progress
		u.deadline = 0
	}
	u.Generator.Update(done)
}

// toLeader sends operations to the leader. While no leader that serves is known, or operations
// fail, it tries each node in turn.
type toLeader struct {
	generator.Generator
	in *interpreter
	// turn is the round-robin position among the nodes.
	turn       int
	lastFailed bool // the latest operation did not succeed
}

// Next implements [generator.Generator].
func (l *toLeader) Next(now time.Duration, worker int) (history.Op, generator.State) {
	op, state := l.Generator.Next(now, worker)
	if state == generator.Ready {
		leader := l.in.servingLeader(l.in.system.GroupOf(op.Key))
		if leader == "" || l.lastFailed {
			leader = l.in.targets[l.turn%len(l.in.targets)].ID
			l.turn++
		}
		op.Node = string(leader)
		l.lastFailed = false
	}
	return op, state
}

// Update implements [generator.Generator].
func (l *toLeader) Update(done history.Op) {
	l.lastFailed = done.Type != history.Ok
	done.Node = "" // the generator offered the operation without a node
	l.Generator.Update(done)
}
