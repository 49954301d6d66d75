package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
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
func (mc *memberChanger) markApplied(o *openChange) {
	m := mc.members
	m.setLearner(o.id, o.to == stateLearner)
	m.mu.Lock()
	defer m.mu.Unlock()
	o.applied, m.voters, m.pending = true, o.after, [][]sut.NodeID{o.before}
}

// closeChange ends the open change, and records the resulting voters.
func (mc *memberChanger) closeChange(voters []sut.NodeID) {
	mc.members.setVoters(voters)
	mc.openChange = nil
}

// awaitOpenChange polls the nodes until the open change, if any, is complete, and returns an error
// if that takes too long. It does not repeat the request.
//
// If a cluster with a leader and without faults keeps reporting the old voters for two election
// timeouts, the change is closed as not applied. Its request stays in members.indeterminate, since
// it may still take effect. The caller holds changeMu.
func (mc *memberChanger) awaitOpenChange(ctx context.Context) error {
	o := mc.openChange
	if o == nil {
		return nil
	}
	quietPeriod := mc.env.scaleTimeout(max(mc.env.electionTime(), time.Second))
	quietSince := time.Now()
	deadline := quietSince.Add(quietPeriod + mc.env.Pace.Extend(verifyTimeout))
	for ctx.Err() == nil {
		unchanged := mc.advanceChange(ctx, o, readyTimeout)
		switch {
		case mc.openChange == nil:
			return nil
		case !unchanged || mc.isDisturbed(union(o.before, o.after)) || mc.env.currentLeader(ctx) == "":
			quietSince = time.Now()
		case time.Since(quietSince) >= quietPeriod:
			mc.closeChange(o.before)
			return mc.killRemoved(ctx, []sut.NodeID{o.id})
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
func (mc *memberChanger) reviewMembers(ctx context.Context) {
	if !mc.changeMu.lockWithin(0) {
		return
	}
	defer mc.changeMu.Unlock()
	if o := mc.openChange; o != nil {
		mc.advanceChange(ctx, o, listMembersTimeout)
	}
	mc.adoptLateChange(ctx)
}

// advanceChange asks the nodes for the voters, and closes o if their responses show that it is
// complete. It waits at most bootTimeout for a joining node. unchanged is true if o is not known to
// be applied, and all old voters still report the old configuration.
func (mc *memberChanger) advanceChange(
	ctx context.Context, o *openChange, bootTimeout time.Duration,
) (unchanged bool) {
	node := []sut.NodeID{o.id}
	reported := mc.votersReportedBy(ctx, union(o.before, o.after))
	nodesReporting := func(voters []sut.NodeID) []sut.NodeID {
		return slices.DeleteFunc(union(o.before, o.after),
			func(id sut.NodeID) bool { return !slices.Equal(reported[id], voters) })
	}
	informed := nodesReporting(o.after)
	isVisible := o.changesVoters() && len(informed) > 0 // nodes report only the voters
	if !o.applied && !isVisible {
		return subset(o.before, nodesReporting(o.before))
	}
	if o.addFirst && !mc.bringUp(ctx, o, bootTimeout) {
		return false
	}
	if o.changesVoters() && !topology.Of(o.after).IsMajority(informed) {
		return false
	}
	if !o.applied {
		// Nodes may report an uncommitted change that the next leader discards, so the leader must report
		// it too.
		if !slices.Contains(informed, mc.env.currentLeader(ctx)) {
			return false
		}
		mc.markApplied(o)
		defer func() { _ = mc.killRemoved(ctx, node) }() // a failed kill of a removed node is harmless
	}
	mc.closeChange(o.after)
	return false
}

// bringUp starts a joining node that has been added, and reports whether it responds within limit.
// A joining node may exit if it cannot reach the members, so bringUp starts it again once no fault
// affects the members.
func (mc *memberChanger) bringUp(ctx context.Context, o *openChange, limit time.Duration) bool {
	switch {
	case mc.env.faults.stateOf(o.id).mayBeDown():
		return false
	case mc.members.isUnstarted(o.id):
		if mc.startProcess(ctx, o.id, mc.joinConfig(o.id, o.before)) != nil {
			return false
		}
	case !mc.isDisturbed(o.before):
		_ = mc.env.StartExited(ctx, []sut.NodeID{o.id}) // after an error it does not respond
	}
	return mc.env.awaitResponse(ctx, o.id, limit) == nil
}

// isDisturbed reports whether a fault may hold up a request on one of the nodes.
func (mc *memberChanger) isDisturbed(ids []sut.NodeID) bool {
	return slices.ContainsFunc(ids, func(id sut.NodeID) bool {
		state := mc.env.faults.stateOf(id)
		state.repeated = false // each repetition has its own fault state
		return state.isUnreliable() || len(state.cutLinks(id))+len(state.degradedLinks(id)) > 0
	})
}

// votersReportedBy returns the voters according to each node that responds.
func (mc *memberChanger) votersReportedBy(
	ctx context.Context, ids []sut.NodeID,
) map[sut.NodeID][]sut.NodeID {
	ctx, cancel := mc.env.withTimeout(ctx, statusTimeout)
	defer cancel()
	running := slices.DeleteFunc(slices.Clone(ids), func(id sut.NodeID) bool {
		return mc.env.faults.stateOf(id).process != "" || mc.members.isUnstarted(id)
	})
	reported, _ := gather(running, func(id sut.NodeID) ([]sut.NodeID, error) {
		voters, err := mc.env.Admin.Members(ctx, id)
		return sorted(voters), err
	})
	return reported
}
