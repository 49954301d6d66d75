package nemesis

import (
	"slices"
	"time"
)

// The steps of scenarios keep the order of their planned times, however long the cluster takes: an
// injection or a heal waits for the earlier actions, and then for the planned time between them.
// Since the times alone give the order, any subset or repetition of the steps is a valid plan,
// which shrinking relies on.

// sameTimeTolerance is the largest difference between the times of two actions that begin together.
const sameTimeTolerance = 10 * time.Millisecond

// inScenario reports whether s belongs to a scenario: a sequence of steps that sets up a situation,
// such as a node catching up, and injects a fault in it.
func (s *stepState) inScenario() bool { return s.step.Policy().KeepsOrder }

// leaveScenario makes s an ordinary step, for another attempt after its scenario has ended.
func (a *agenda) leaveScenario(s *stepState) {
	if !s.inScenario() {
		return
	}
	s.step.Scenario, s.step.During, s.step.Target = "", "", Follower
	if targets := s.fault.Targets(); !slices.Contains(targets, Follower) {
		s.step.Target = targets[0]
	}
}

// timeOf returns the time of the next action of s.
func (a *agenda) timeOf(s *stepState) time.Duration {
	if s.step.inLivenessPhase() {
		return s.at + a.livenessDelay
	}
	if s.inScenario() {
		return s.at + a.scenarioDelay
	}
	return s.at
}

// waitsForScenario reports whether s belongs to a scenario and has to wait for an earlier action of
// a scenario to end.
//
// A heal does not wait for a membership change or leader change that has begun, since the change
// may be waiting for the very node that the heal brings back.
func (a *agenda) waitsForScenario(s *stepState) bool {
	return s.inScenario() && slices.ContainsFunc(a.steps, func(other *stepState) bool {
		if other.step.inLivenessPhase() && !s.step.inLivenessPhase() && s.step.At <= other.step.At {
			// Avoid a deadlock: the liveness phase waits for earlier steps, which can be waiting for s.
			return false
		}
		memberChangeRunning := other.fault.changesMembersOrLeader && other.stage == injecting &&
			(other.step.During == "" || a.windowWaitEnded(other.step.ID))
		isEarlier := other.stage != finished && other.at < s.at-sameTimeTolerance
		return other.inScenario() && isEarlier && (s.injects() || !memberChangeRunning)
	})
}

// isAlone reports whether no other step's fault can still be active, apart from background faults.
// If s belongs to a scenario, completed changes of the members or the leader are ignored too, since
// the new members have to serve like the old members.
func (a *agenda) isAlone(s *stepState) bool {
	return !slices.ContainsFunc(a.steps, func(other *stepState) bool {
		memberChangeDone := s.inScenario() && other.fault.changesMembersOrLeader && other.stage == toHeal
		return other != s && other.isOpen() && !memberChangeDone && !other.isMildBackground()
	})
}
