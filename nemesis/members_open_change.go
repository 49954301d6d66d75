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

// openChange is a membership change of one node that was requested and is not complete: its outcome
// is unknown, too few voters know of it, or the joining node has not responded. While it is open,
// service needs a majority of both the old and the new voters, and no other change is requested.
type openChange struct {
	transition
	id            sut.NodeID
	before, after []sut.NodeID // the voters
	addFirst      bool         // id may start only when it has been added
	applied       bool         // the change has happened
}

func (o *openChange) changesVoters() bool { return o.from == stateVoter || o.to == stateVoter }

// markApplied records that the change has happened. The old voters still count, since the nodes
// that have missed the change still use them.
func (e *Env) markApplied(o *openChange) {
	m := &e.members
	m.setLearner(o.id, o.to == stateLearner)
	m.mu.Lock()
	defer m.mu.Unlock()
	o.applied, m.voters, m.pending = true, o.after, [][]sut.NodeID{o.before}
}

// closeChange ends the open change, and records the resulting voters.
func (e *Env) closeChange(voters []sut.NodeID) {
	e.members.setVoters(voters)
	e.members.openChange = nil
}

// awaitOpenChange polls the nodes until the open change, if any, is complete, and returns an error
// if that takes too long. It does not repeat the request.
//
// If a cluster with a leader and without faults keeps reporting the old voters for two election
// timeouts, the change is closed as not applied. Its request stays in members.indeterminate, since
// it may still take effect. The caller holds members.changeMu.
func (e *Env) awaitOpenChange(ctx context.Context) error {
	o := e.members.openChange
	if o == nil {
		return nil
	}
	quietPeriod := e.scaleTimeout(max(e.electionTime(), time.Second))
	quietSince := time.Now()
	for deadline := quietSince.Add(quietPeriod + e.Pace.Extend(verifyTimeout)); ctx.Err() == nil; {
		unchanged := e.advanceChange(ctx, o, readyTimeout)
		switch {
		case e.members.openChange == nil:
			return nil
		case !unchanged || e.isDisturbed(union(o.before, o.after)) || e.currentLeader(ctx) == "":
			quietSince = time.Now()
		case time.Since(quietSince) >= quietPeriod:
			e.closeChange(o.before)
			return e.killRemoved(ctx, []sut.NodeID{o.id})
		}
		if quietSince.Add(quietPeriod).After(deadline) {
			break
		}
		wait.Sleep(ctx, changeRetryInterval)
	}
	return fmt.Errorf("the membership change %q of %s is not known to have completed", o.name, o.id)
}

// reviewMembers checks once whether the open change or a request with an unknown outcome has
// completed, as may happen when a fault is healed. It does nothing while another fault changes the
// members.
func (e *Env) reviewMembers(ctx context.Context) {
	if !e.members.changeMu.lockWithin(0) {
		return
	}
	defer e.members.changeMu.Unlock()
	if o := e.members.openChange; o != nil {
		e.advanceChange(ctx, o, listMembersTimeout)
	}
	e.adoptLateChange(ctx)
}

// advanceChange asks the nodes for the voters, and closes o if their responses show that it is
// complete. It waits at most bootTimeout for a joining node. unchanged is true if o is not known to
// be applied, and all old voters still report the old configuration.
func (e *Env) advanceChange(
	ctx context.Context, o *openChange, bootTimeout time.Duration,
) (unchanged bool) {
	node := []sut.NodeID{o.id}
	reported := e.votersReportedBy(ctx, union(o.before, o.after))
	nodesReporting := func(voters []sut.NodeID) []sut.NodeID {
		return slices.DeleteFunc(union(o.before, o.after),
			func(id sut.NodeID) bool { return !slices.Equal(reported[id], voters) })
	}
	informed := nodesReporting(o.after)
	if !o.applied && (!o.changesVoters() || len(informed) == 0) {
		return subset(o.before, nodesReporting(o.before))
	}
	if o.addFirst && !e.bringUp(ctx, o, bootTimeout) ||
		o.changesVoters() && !topology.Of(o.after).IsMajority(informed) {
		return false
	}
	if !o.applied {
		// Nodes may report an uncommitted change that the next leader discards, so the leader must report
		// it too.
		if !slices.Contains(informed, e.currentLeader(ctx)) {
			return false
		}
		e.markApplied(o)
		defer func() { _ = e.killRemoved(ctx, node) }() // a failed kill of a removed node is harmless
	}
	e.closeChange(o.after)
	return false
}

// bringUp starts a joining node that has been added, and reports whether it responds within limit.
// A joining node may exit if it cannot reach the members, so bringUp starts it again once no fault
// affects the members.
func (e *Env) bringUp(ctx context.Context, o *openChange, limit time.Duration) bool {
	switch {
	case e.faults.stateOf(o.id).mayBeDown():
		return false
	case e.members.isUnstarted(o.id):
		if e.startProcess(ctx, o.id, e.joinConfig(o.id, o.before)) != nil {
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
		state := e.faults.stateOf(id)
		state.repeated = false // each repetition has its own fault state
		return state.isUnreliable() || len(state.cutLinks(id))+len(state.degradedLinks(id)) > 0
	})
}

// votersReportedBy returns the voters according to each node that responds.
func (e *Env) votersReportedBy(ctx context.Context, ids []sut.NodeID) map[sut.NodeID][]sut.NodeID {
	ctx, cancel := e.withTimeout(ctx, statusTimeout)
	defer cancel()
	running := slices.DeleteFunc(slices.Clone(ids), func(id sut.NodeID) bool {
		return e.faults.stateOf(id).process != "" || e.members.isUnstarted(id)
	})
	reported, _ := gather(running, func(id sut.NodeID) ([]sut.NodeID, error) {
		voters, err := e.Admin.Members(ctx, id)
		return sorted(voters), err
	})
	return reported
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
