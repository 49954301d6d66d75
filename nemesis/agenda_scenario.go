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

// inScenario reports whether p belongs to a scenario: a sequence of steps that sets up a situation,
// such as a node catching up, and injects a fault in it.
func (p *stepState) inScenario() bool { return p.step.Scenario != "" }

// leaveScenario makes p an ordinary step, for another attempt after its scenario has ended.
func (a *agenda) leaveScenario(p *stepState) {
	if !p.inScenario() {
		return
	}
	p.step.Scenario, p.step.During, p.step.Target = "", "", Follower
	if targets := p.fault.Targets(); !slices.Contains(targets, Follower) {
		p.step.Target = targets[0]
	}
	// If p was the only step left in the liveness phase, the rest of the plan runs in testMode. Saved
	// plans rely on this.
	if !slices.ContainsFunc(a.steps, func(q *stepState) bool { return q.step.inLivenessPhase() }) {
		a.mode = testMode
	}
}

// timeOf returns the time of the next action of p.
func (a *agenda) timeOf(p *stepState) time.Duration {
	if p.step.inLivenessPhase() {
		return p.at + a.livenessDelay
	}
	if p.inScenario() {
		return p.at + a.scenarioDelay
	}
	return p.at
}

// waitsForScenario reports whether p belongs to a scenario and has to wait for an earlier action of
// a scenario to end.
//
// A heal does not wait for a membership change or leader change that has begun, since the change
// may be waiting for the very node that the heal brings back.
func (a *agenda) waitsForScenario(p *stepState) bool {
	return p.inScenario() && slices.ContainsFunc(a.steps, func(q *stepState) bool {
		if q.step.inLivenessPhase() && !p.step.inLivenessPhase() && p.step.At <= q.step.At {
			return false // the liveness phase may be waiting for a step that waits for p
		}
		changing := q.fault.changesMembers && q.inFlight && !q.healNext &&
			(q.step.During == "" || a.windowWaitEnded(q.step.ID))
		return q.inScenario() && !q.finished && q.at < p.at-sameTimeTolerance &&
			(!p.healNext || !changing)
	})
}

// isAlone reports whether p is the only step that may be open, apart from background faults. If p
// belongs to a scenario, completed membership changes are ignored too, since the new members have
// to serve like the old members.
func (a *agenda) isAlone(p *stepState) bool {
	return !slices.ContainsFunc(a.steps, func(q *stepState) bool {
		changed := p.inScenario() && q.fault.changesMembers && q.healNext && !q.inFlight
		return q != p && q.open && !changed && !q.isBackground()
	})
}
