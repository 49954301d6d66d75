package nemesis

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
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
	a.standby.Update(now, out, len(p.hit) > 1 || len(p.hit) == 1 && p.step.Target != Follower)
}

// waitsForStandby reports whether p is the first fault to depose the leader, or comes after it, and
// the store may not have a standby yet. Without this wait, a test might never check a failover.
func (a *agenda) waitsForStandby(p *planned, now time.Duration) bool {
	if a.times.AwaitStandby { // the plan has so few faults that each failover must count
		return !a.standby.IsReady(now)
	}
	return a.times.FollowStore && !a.deposed && !a.standby.IsReady(now) &&
		slices.ContainsFunc(a.steps, func(q *planned) bool {
			return q.deposes && !q.heal && q.at <= p.at
		})
}
