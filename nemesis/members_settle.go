package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// openStep is a single membership change that was requested and is not settled: its outcome is
// unknown, too few voters know it, or its newcomer has not responded. Meanwhile service needs a
// majority of both sets of voters, and no other single step is taken.
type openStep struct {
	memberMove
	id            sut.NodeID
	before, after []sut.NodeID // the voters
	addFirst      bool         // id may start only when it has been added
	done          bool         // the change has happened
}

func (o *openStep) changesVoters() bool { return o.from == voting || o.to == voting }

// accept records that the change has happened. The old voters still count, since the nodes that
// have missed the change still use them.
func (e *Env) accept(o *openStep) {
	m := &e.members
	m.setLearner(o.id, o.to == learning)
	m.mu.Lock()
	defer m.mu.Unlock()
	o.done, m.voters, m.pending = true, o.after, [][]sut.NodeID{o.before}
}

// closeStep records the voters that the open step has left.
func (e *Env) closeStep(voters []sut.NodeID) {
	e.members.set(voters)
	e.members.open = nil
}

// settle watches the nodes until the open step, if any, is settled, and returns an error if that
// takes too long. It sends no change. It stops waiting for a request if an undisturbed cluster with
// a leader names the old voters for two election timeouts; the request stays unanswered.
// The caller holds members.change.
func (e *Env) settle(ctx context.Context) error {
	o := e.members.open
	if o == nil {
		return nil
	}
	calm := e.allow(max(e.electionTime(), time.Second))
	since := time.Now()
	for end := since.Add(calm + e.Pace.Extend(verifyLimit)); ctx.Err() == nil; {
		unchanged := e.advanceStep(ctx, o, readyLimit)
		switch {
		case e.members.open == nil:
			return nil
		case !unchanged || e.isDisturbed(union(o.before, o.after)) || e.currentLeader(ctx) == "":
			since = time.Now()
		case time.Since(since) >= calm:
			e.closeStep(o.before)
			return e.endRemoved(ctx, []sut.NodeID{o.id})
		}
		if since.Add(calm).After(end) {
			break
		}
		wait.Sleep(ctx, changePause)
	}
	return fmt.Errorf("the membership change %q of %s is not known to have completed", o.name, o.id)
}

// reviewMembers checks the open step and the unanswered requests once: the end of a fault may have
// let them complete.
func (e *Env) reviewMembers(ctx context.Context) {
	if !e.members.change.lockWithin(0) {
		return
	}
	defer e.members.change.Unlock()
	if o := e.members.open; o != nil {
		e.advanceStep(ctx, o, listMembersLimit)
	}
	e.adoptLateChange(ctx)
}

// advanceStep asks the nodes for the voters, and advances o as far as their responses allow. It
// waits for a newcomer for at most boot. It reports whether all old voters deny a change of unknown
// outcome.
func (e *Env) advanceStep(
	ctx context.Context, o *openStep, boot time.Duration,
) (unchanged bool) {
	one := []sut.NodeID{o.id}
	named := e.votersNamedBy(ctx, union(o.before, o.after))
	naming := func(voters []sut.NodeID) []sut.NodeID {
		return slices.DeleteFunc(union(o.before, o.after),
			func(id sut.NodeID) bool { return !slices.Equal(named[id], voters) })
	}
	informed := naming(o.after)
	if !o.done && (!o.changesVoters() || len(informed) == 0) {
		return subset(o.before, naming(o.before))
	}
	if o.addFirst && !e.bringUp(ctx, o, boot) ||
		o.changesVoters() && !topology.Of(o.after).IsMajority(informed) {
		return false
	}
	if !o.done {
		// Nodes may name a change that is not committed, and that the next leader discards.
		if !slices.Contains(informed, e.currentLeader(ctx)) {
			return false
		}
		e.accept(o)
		defer func() { _ = e.endRemoved(ctx, one) }() // a removed node may as well keep running
	}
	e.closeStep(o.after)
	return false
}

// bringUp starts a newcomer that has been added, and reports whether it responds within limit. A
// newcomer may exit if it cannot reach the members, so it is started again when no fault hits them.
func (e *Env) bringUp(ctx context.Context, o *openStep, limit time.Duration) bool {
	switch {
	case e.ledger.of(o.id).isHeld():
		return false
	case e.members.isUnstarted(o.id):
		if e.startProcess(ctx, o.id, e.joining(o.id, o.before)) != nil {
			return false
		}
	case !e.isDisturbed(o.before):
		_ = e.StartExited(ctx, []sut.NodeID{o.id}) // after an error it does not respond
	}
	return e.awaitResponse(ctx, o.id, limit) == nil
}

// isDisturbed reports whether a fault may hold up a request on one of the nodes.
func (e *Env) isDisturbed(ids []sut.NodeID) bool {
	return slices.ContainsFunc(ids, func(id sut.NodeID) bool {
		h := e.ledger.of(id)
		h.repeated = false // each repetition has its own impact
		return h.isUnreliable() || len(h.cutLinks(id))+len(h.degradedLinks(id)) > 0
	})
}

// votersNamedBy returns the voters according to each node that responds.
func (e *Env) votersNamedBy(ctx context.Context, ids []sut.NodeID) map[sut.NodeID][]sut.NodeID {
	ctx, cancel := e.within(ctx, askLimit)
	defer cancel()
	running := slices.DeleteFunc(slices.Clone(ids), func(id sut.NodeID) bool {
		return e.ledger.of(id).process != "" || e.members.isUnstarted(id)
	})
	named, _ := gather(running, func(id sut.NodeID) ([]sut.NodeID, error) {
		voters, err := e.Admin.Members(ctx, id)
		return sorted(voters), err
	})
	return named
}

func (m *members) setUnstarted(id sut.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unstarted = union(m.unstarted, []sut.NodeID{id})
}

func (m *members) isUnstarted(id sut.NodeID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.unstarted, id)
}
