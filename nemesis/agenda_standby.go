package nemesis

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// Some stores can fail over only to a standby that has caught up with the leader. The checkers
// exempt an outage of such a store while it may have no standby, so the agenda tracks that state
// too, and delays failover tests until they can be checked.

// updateStandby tells a.standby that s was injected or healed, with the result v.
func (a *agenda) updateStandby(s *stepState, v Value, now time.Duration) {
	s.harmedNodes = nil
	if s.mayBeInEffect() && v.Harms != history.HarmsNothing {
		s.harmedNodes = v.Nodes
	}
	var harmed []sut.NodeID
	for _, other := range a.steps {
		harmed = append(harmed, other.harmedNodes...)
	}
	if a.standby.MayBeMissing() { // the cluster may have to elect a leader first
		a.standby.Restart(now + a.standby.CatchUp)
	}
	hitsOneFollower := len(s.harmedNodes) == 1 && s.step.Target == Follower
	missesKnownLeader := a.leader != "" && !slices.Contains(s.harmedNodes, a.leader)
	sparesLeader := len(s.harmedNodes) == 0 || hitsOneFollower || missesKnownLeader
	a.standby.Update(now, harmed, !sparesLeader)
}

// leaderBefore returns the leader, or the primary if the store has one, just before step is
// injected. It returns "" if the store needs no standby, or if the step waits for an event or a
// window, during which the leader may change.
func (e *Env) leaderBefore(ctx context.Context, step Step) sut.NodeID {
	if step.hasTrigger() || !capability.Of(e.System).Promises.NeedsStandby {
		return ""
	}
	if e.hasPrimary() {
		return e.currentPrimary(ctx)
	}
	return e.currentLeader(ctx)
}

// waitsForStandby reports whether s has to wait for a standby to catch up. It does if no other
// fault is open, and s or an earlier step that is not injected yet tests a failover.
func (a *agenda) waitsForStandby(s *stepState, now time.Duration) bool {
	return !a.standby.IsReady(now) && a.isAlone(s) &&
		slices.ContainsFunc(a.steps, func(other *stepState) bool {
			return a.testsFailover(other) && other.injects() && other.at <= s.at
		})
}

// testsFailover reports whether s takes out the leader of a cluster that is meant to be healthy.
// Scenarios and the random faults of a search do not: they are meant to hit a cluster that is still
// recovering. The result depends only on the plan, so that a replay waits as the original run did.
func (a *agenda) testsFailover(s *stepState) bool {
	expectsHealth := s.step.inLivenessPhase() || !s.inScenario() && !a.stopsIfDown()
	return expectsHealth && (s.step.Target == Leader || s.step.Target == Primary)
}
