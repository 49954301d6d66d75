package nemesis

import (
	"slices"
	"time"
)

// The steps of scenarios keep the order of their planned times, however long the cluster takes: an
// injection or a heal waits for the earlier actions, and then for the planned time between them.
// Since the times alone give the order, any subset or repetition of the steps is a valid plan,
// which shrinking relies on.

// sameTime is the largest difference between the times of two actions that begin together.
const sameTime = 10 * time.Millisecond

// inScenario reports whether p keeps its place among the steps of scenarios.
func (p *planned) inScenario() bool { return p.step.Scenario != "" }

// leaveScenario makes p an ordinary step, for another attempt after its scenario has ended.
func (a *agenda) leaveScenario(p *planned) {
	if !p.inScenario() {
		return
	}
	p.step.Scenario, p.step.During, p.step.Target = "", "", Follower
	if targets := p.fault.Targets(); !slices.Contains(targets, Follower) {
		p.step.Target = targets[0]
	}
	// Saved plans rely on this: without a liveness phase, the rest of a plan runs as a test.
	if !slices.ContainsFunc(a.steps, func(q *planned) bool { return q.step.inEnding() }) {
		a.mode = testMode
	}
}

// timeOf returns the time of the next action of p.
func (a *agenda) timeOf(p *planned) time.Duration {
	if p.step.inEnding() {
		return p.at + a.endingDelay
	}
	if p.inScenario() {
		return p.at + a.delay
	}
	return p.at
}

// waitsForTurn reports whether an action of a scenario has to end before the next action of p.
//
// A heal does not wait for a membership change or leader change that has begun, since the
// change may be waiting for the very node that the heal brings back.
func (a *agenda) waitsForTurn(p *planned) bool {
	return p.inScenario() && slices.ContainsFunc(a.steps, func(q *planned) bool {
		if q.step.inEnding() && !p.step.inEnding() && p.step.At <= q.step.At {
			return false // the liveness phase may be waiting for a step that waits for p
		}
		changing := q.fault.changesMembers && q.busy && !q.heal &&
			(q.step.During == "" || a.windowWaitEnded(q.step.ID))
		return q.inScenario() && !q.over && q.at < p.at-sameTime && (!p.heal || !changing)
	})
}

// isAlone reports whether no fault other than p is open. For a step of a scenario, a completed
// membership change does not count: the new members have to serve like the old members.
// Neither does a fault in the background.
func (a *agenda) isAlone(p *planned) bool {
	return !slices.ContainsFunc(a.steps, func(q *planned) bool {
		changed := p.inScenario() && q.fault.changesMembers && q.heal && !q.busy
		return q != p && q.open && !changed && !q.isBackground()
	})
}
