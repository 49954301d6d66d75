package nemesis

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

// updateStandby tells a.standby that p was injected or healed, with the result v.
func (a *agenda) updateStandby(p *planned, v Value, now time.Duration) {
	if p.hit = nil; p.injected && v.Harms != history.HarmsNothing {
		p.hit = v.Nodes
	}
	var out []sut.NodeID
	for _, q := range a.steps {
		out = append(out, q.hit...)
	}
	if a.standby.MayBeMissing() { // the cluster may have to elect a leader first
		a.standby.Restart(now + a.standby.CatchUp)
	}
	sparesLeader := len(p.hit) == 0 || len(p.hit) == 1 && p.step.Target == Follower ||
		a.leader != "" && !slices.Contains(p.hit, a.leader)
	a.standby.Update(now, out, !sparesLeader)
}

// leaderBefore returns the leader of a store that needs a standby, if a step is about to begin
// without waiting for a moment. Otherwise it returns "". A primary takes the place of the leader.
func (e *Env) leaderBefore(ctx context.Context, step Step) sut.NodeID {
	if step.On != "" || step.During != "" || !capability.Of(e.System).Promises.NeedsStandby {
		return ""
	}
	if e.hasPrimary() {
		return e.currentPrimary(ctx)
	}
	return e.currentLeader(ctx)
}

// waitsForStandby reports whether p tests a failover, or comes after a step that does, while the
// cluster is whole but may not have a standby yet. Without this wait, the failover would be exempt.
func (a *agenda) waitsForStandby(p *planned, now time.Duration) bool {
	return !a.standby.IsReady(now) && a.isAlone(p) &&
		slices.ContainsFunc(a.steps, func(q *planned) bool {
			return a.testsFailover(q) && !q.heal && !q.over && q.at <= p.at
		})
}

// testsFailover reports whether p hits the leader at no particular moment. Scenarios and the random
// faults of a search are meant to hit a cluster that is still recovering. The result depends only
// on the plan, so that a replay waits as the original run did.
func (a *agenda) testsFailover(p *planned) bool {
	return (p.step.Target == Leader || p.step.Target == Primary) &&
		(p.step.inEnding() || a.mode != searchMode && !p.inScenario())
}
