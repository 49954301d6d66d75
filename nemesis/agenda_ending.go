package nemesis

import "github.com/raftcheck/raftcheck/internal/timing"

// The liveness phase of a plan is the scenario named "ending". It also waits for the steps that
// belong to no scenario, however late they are. Those steps never wait for the liveness phase.

// inEnding reports whether s is a step of the liveness phase.
func (s Step) inEnding() bool { return s.Scenario == timing.Ending }

// waitsForPlan reports whether p is a step of the liveness phase whose next action has to wait for
// an earlier step. An injection that is planned before the heal of some step waits only until the
// earlier steps are injected, so that the nodes come back to a cluster that needs them.
func (a *agenda) waitsForPlan(p *planned) bool {
	if !p.step.inEnding() {
		return false
	}
	at := p.step.At
	if p.heal {
		at += p.step.For
	}
	injected, healed, overlaps := true, true, false
	for _, q := range a.steps {
		comesAfter := q.step.At >= p.step.At || q.fault.when == last || q.again && !q.heal
		if q.over || q.inScenario() || comesAfter {
			continue
		}
		injected = injected && q.heal
		if q.step.At+q.step.For > at {
			overlaps = true
		} else {
			healed = false
		}
	}
	return !injected || !healed && (p.heal || !overlaps)
}
