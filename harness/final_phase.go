package harness

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/wait"
)

// onlyLeader reports whether only the leader serves clients.
func (r *run) onlyLeader() bool {
	s, ok := r.Spec.System.(sut.Serving)
	return ok && s.Serves() == "leader"
}

// retryLimit returns for how long final operations are retried. That is longer than recovery may
// take, so that a cluster that never serves is judged as such and not as undecided.
func (r *run) retryLimit() time.Duration { return r.RecoverLimit * 3 / 2 }

// patience returns how long the end of a run waits for the cluster: up to limit, but only shortly
// if clients had no success since all faults were healed. That is proof enough.
func (in *interpreter) patience(limit time.Duration) time.Duration {
	if in.healed && in.served.now.IsEmpty() {
		return quietLimit
	}
	return limit
}

// finalReads returns a generator that carries out reads on every member that serves.
func (r *run) finalReads(in *interpreter, reads []history.Op) generator.Generator {
	end := r.now() + in.patience(r.retryLimit())
	if r.onlyLeader() {
		return &toLeader{Generator: generator.EachUntilOk(reads, end, retryPause), in: in}
	}
	var ops []history.Op
	for _, op := range reads {
		for _, op.Node = range in.survivors() {
			ops = append(ops, op)
		}
	}
	return generator.EachUntilOk(ops, end, retryPause)
}

// toLeader sends operations to the leader, or to each node in turn while that does not succeed.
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
		leader, _ := l.in.seen()
		if leader == "" || l.failed {
			leader = l.in.counts.Nodes[l.turn%len(l.in.counts.Nodes)].ID
			l.turn++
		}
		op.Node, l.failed = string(leader), false
	}
	return op, state
}

// Update implements [generator.Generator].
func (l *toLeader) Update(done history.Op) {
	l.failed = done.Type != history.Ok
	done.Node = "" // as the generator offered it
	l.Generator.Update(done)
}

// finalStatus records the status of every node once all have applied the same entries, or when
// quietLimit is over. Then it stops the watcher, and records what that has seen until then.
func (r *run) finalStatus(ctx context.Context, in *interpreter, w *watcher) error {
	limit := in.patience(max(quietLimit, r.RecoverLimit))
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	calm := 0 // quiescent answers in a row: some nodes only have a digest when idle
	var failed error
	all, quiescent := w.await(limited, func(all map[sut.NodeID]sut.Status) bool {
		if failed = in.takeObserved(); failed != nil {
			return true
		}
		calm++
		if _, quiescent := settled(all, len(in.survivors()), r.leaderless()); !quiescent {
			calm = 0
		}
		return calm == 2
	})
	if failed != nil {
		return failed
	}
	for _, n := range w.members() {
		if st, ok := all[n.ID]; ok {
			if err := in.observe("final_status", string(n.ID), st); err != nil {
				return err
			}
		}
	}
	if _, changeable := r.Spec.System.(sut.Membership); changeable && quiescent {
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

// finalMembers records the voters that each member names, once these are the members or when limit
// is over. It records nothing for a node that does not answer.
func finalMembers(ctx context.Context, in *interpreter, limit time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	want := slices.Sorted(slices.Values(in.memberNames()))
	for _, node := range want {
		var have []string
		var err error
		_ = wait.Until(limited, wait.Usual, func() bool { // a checker judges the last answer
			have, err = voters(ctx, in.clients, node)
			return err != nil || slices.Equal(have, want)
		})
		if err != nil || ctx.Err() != nil { // after an interrupt it has not had its time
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
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	ids, err := clients.Members(ctx, sut.NodeID(node))
	var names []string
	for _, id := range ids {
		names = append(names, string(id))
	}
	slices.Sort(names)
	return names, err
}
