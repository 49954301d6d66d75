package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/internal/wait"
)

// finalWaitLimit returns how long the end of a run waits for the cluster. That is limit, unless no
// operation has succeeded since all faults were healed: the history already proves that outage, so
// a short wait is enough.
func (in *interpreter) finalWaitLimit(limit time.Duration) time.Duration {
	if in.healed && in.service.sinceFault.IsEmpty() {
		return timing.ShortWait
	}
	return limit
}

// maxLateOperations bounds the operations of [run.finishRequired].
const maxLateOperations = 40

// finishRequired carries out the required operations for which a run with a low rate had no time.
// It at most doubles the time limit.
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

// readFinally makes the final reads. If reads may be stale, it repeats them in rounds until the
// cluster has converged, or until a round has begun after the recovery limit. Checkers judge the
// last round.
func (r *run) readFinally(ctx context.Context, in *interpreter) error {
	r.Stopwatch.Begin("final reads")
	if err := r.finishRequired(ctx, in); err != nil || ctx.Err() != nil {
		return err
	}
	in.addFinalWorkers()
	end := r.now() + r.times().RecoveryLimit
	for pause := retryPause; ; pause *= 2 {
		last := r.Converged == nil || r.now() >= end
		if err := in.phase("final"); err != nil {
			return err
		}
		reads := generator.Unless(in.tooManyCrashed, &untilStalled{
			Generator: r.finalReads(in, r.Final()),
			limit:     in.finalWaitLimit(r.times().ServiceWait()),
		})
		if err := in.run(ctx, reads, false); err != nil || last || ctx.Err() != nil {
			return err
		}
		if err := in.rec.Flush(); err != nil || r.Converged(ctx) {
			return err
		}
		wait.Sleep(ctx, min(pause, end-r.now()))
	}
}

// finalReads returns a generator that carries out reads on every member that serves.
func (r *run) finalReads(in *interpreter, reads []history.Op) generator.Generator {
	if r.system.OnlyLeader {
		return &toLeader{Generator: generator.EachUntilOk(reads, history.Never, retryPause), in: in}
	}
	var ops []history.Op
	for _, op := range reads {
		for _, op.Node = range in.survivors(in.serving) {
			ops = append(ops, op)
		}
	}
	return generator.EachUntilOk(ops, history.Never, retryPause)
}

// untilStalled ends the final reads when none has been completed for the time limit. A fixed
// deadline would cut off the reads of a correct store that is slow or has many keys.
type untilStalled struct {
	generator.Generator
	limit time.Duration
	end   time.Duration // 0 at first, and after progress
}

// Next implements [generator.Generator].
func (u *untilStalled) Next(now time.Duration, worker int) (history.Op, generator.State) {
	u.end = cmp.Or(u.end, now+u.limit)
	return generator.Until(u.end, u.Generator).Next(now, worker)
}

// Update implements [generator.Generator].
func (u *untilStalled) Update(done history.Op) {
	if done.IsLast() {
		u.end = 0
	}
	u.Generator.Update(done)
}

// toLeader sends operations to the leader. While no leader that serves is known, or operations
// fail, it tries each node in turn.
type toLeader struct {
	generator.Generator
	in     *interpreter
	turn   int
	failed bool // the latest operation did not succeed
}

// Next implements [generator.Generator].
func (l *toLeader) Next(now time.Duration, worker int) (history.Op, generator.State) {
	op, state := l.Generator.Next(now, worker)
	if state == generator.Ready {
		leader := l.in.servingLeader()
		if leader == "" || l.failed {
			leader = l.in.serving[l.turn%len(l.in.serving)].ID
			l.turn++
		}
		op.Node, l.failed = string(leader), false
	}
	return op, state
}

// Update implements [generator.Generator].
func (l *toLeader) Update(done history.Op) {
	l.failed = done.Type != history.Ok
	done.Node = "" // the generator offered the operation without a node
	l.Generator.Update(done)
}

// finalStatus waits for quiescence, when all nodes have applied the same entries, or for its time
// limit, and records the status of every node. Then it stops the watcher and records the watcher's
// remaining observations.
func (r *run) finalStatus(ctx context.Context, in *interpreter, w *watcher) error {
	r.Stopwatch.Begin("final status")
	limit := in.finalWaitLimit(r.times().QuiescenceWait())
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	quiescentRounds := 0 // quiescent rounds in a row; some nodes report a digest only when idle
	var failed error
	all, quiescent := w.await(limited, func(all map[sut.NodeID]sut.Status) bool {
		if failed = in.takeObserved(); failed != nil {
			return true
		}
		quiescentRounds++
		if _, quiescent := agreement(all, len(in.survivors(in.members)), &r.system); !quiescent {
			quiescentRounds = 0
		}
		return quiescentRounds == 2
	})
	if failed != nil || ctx.Err() != nil { // the nodes did not get their time to catch up
		return failed
	}
	for _, n := range w.members() {
		if st, ok := all[n.ID]; ok {
			if err := in.observe("final_status", string(n.ID), st); err != nil {
				return err
			}
		}
	}
	if quiescent && r.system.Membership != nil {
		if err := finalMembers(ctx, in, limit); err != nil {
			return err
		}
	}
	w.stop()
	if err := in.takeObserved(); err != nil {
		return err
	}
	return in.phase("done")
}

// takeObserved records the observations that are waiting.
func (in *interpreter) takeObserved() error {
	for range len(in.observed) {
		if err := in.record(<-in.observed); err != nil {
			return err
		}
	}
	return nil
}

// finalMembers records the list of voters that each member reports. It waits up to limit for each
// list to match the actual members, and records nothing for a node that does not answer.
func finalMembers(ctx context.Context, in *interpreter, limit time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	want := slices.Sorted(slices.Values(in.voterNames()))
	for _, node := range want {
		var have []string
		var err error
		_ = wait.Until(limited, wait.Usual, func() bool { // a checker judges the last answer
			have, err = voters(ctx, in.clients, node)
			return err != nil || slices.Equal(have, want)
		})
		if err != nil || ctx.Err() != nil { // an interrupt has cut the wait short
			continue
		}
		value := map[string][]string{"members": have}
		if err := in.observe(history.FinalMembers, node, value); err != nil {
			return err
		}
	}
	return nil
}

// voters asks a node for the voting members, and returns them in sorted order.
func voters(ctx context.Context, clients Clients, node string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	ids, err := clients.Members(ctx, sut.NodeID(node))
	var names []string
	for _, id := range ids {
		names = append(names, string(id))
	}
	slices.Sort(names)
	return names, err
}
