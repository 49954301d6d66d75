package nemesis

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

// Some stores can fail over only to a standby that has caught up with the leader. The checkers
// exempt an outage of such a store while it may have no standby, so the agenda tracks that state
// too, and delays failover tests until they can be checked.

// updateStandby tells a.standby that p was injected or healed, with the result v.
func (a *agenda) updateStandby(p *stepState, v Value, now time.Duration) {
	if p.harmedNodes = nil; p.injected && v.Harms != history.HarmsNothing {
		p.harmedNodes = v.Nodes
	}
	var harmed []sut.NodeID
	for _, q := range a.steps {
		harmed = append(harmed, q.harmedNodes...)
	}
	if a.standby.MayBeMissing() { // the cluster may have to elect a leader first
		a.standby.Restart(now + a.standby.CatchUp)
	}
	sparesLeader := len(p.harmedNodes) == 0 || len(p.harmedNodes) == 1 && p.step.Target == Follower ||
		a.leader != "" && !slices.Contains(p.harmedNodes, a.leader)
	a.standby.Update(now, harmed, !sparesLeader)
}

// leaderBefore returns the leader, or the primary if the store has one, just before step is
// injected. It returns "" if the store needs no standby, or if the step waits for an event or a
// window, during which the leader may change.
func (e *Env) leaderBefore(ctx context.Context, step Step) sut.NodeID {
	if step.On != "" || step.During != "" || !capability.Of(e.System).Promises.NeedsStandby {
		return ""
	}
	if e.hasPrimary() {
		return e.currentPrimary(ctx)
	}
	return e.currentLeader(ctx)
}

// waitsForStandby reports whether p has to wait for a standby to catch up. It does if no other
// fault is open, and p or an earlier step that is not injected yet tests a failover.
func (a *agenda) waitsForStandby(p *stepState, now time.Duration) bool {
	return !a.standby.IsReady(now) && a.isAlone(p) &&
		slices.ContainsFunc(a.steps, func(q *stepState) bool {
			return a.testsFailover(q) && !q.healNext && !q.finished && q.at <= p.at
		})
}

// testsFailover reports whether p takes out the leader of a cluster that is meant to be healthy.
// Scenarios and the random faults of a search do not: they are meant to hit a cluster that is still
// recovering. The result depends only on the plan, so that a replay waits as the original run did.
func (a *agenda) testsFailover(p *stepState) bool {
	return (p.step.Target == Leader || p.step.Target == Primary) &&
		(p.step.inLivenessPhase() || a.mode != searchMode && !p.inScenario())
}
