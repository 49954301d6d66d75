package nemesis

import "github.com/raftcheck/raftcheck/internal/timing"

// The liveness phase ends the plan of a search: its faults test that the cluster still makes
// progress after the main plan. It is stored as the scenario named "ending". Unlike other
// scenarios, it also waits for the steps that belong to no scenario, however late they are. Those
// steps never wait for the liveness phase.

// inLivenessPhase reports whether s is a step of the liveness phase.
func (s Step) inLivenessPhase() bool { return s.Scenario == timing.Ending }

// waitsForMainPlan reports whether p is a step of the liveness phase whose next action has to wait
// for earlier steps outside scenarios.
//
// Every action waits until all earlier steps are injected. It also waits for the heals that are
// planned before it, with one exception: an injection that is planned to overlap an earlier fault
// waits for no heal, so that the healed nodes return to a cluster that needs them.
func (a *agenda) waitsForMainPlan(p *stepState) bool {
	if !p.step.inLivenessPhase() {
		return false
	}
	at := p.step.At
	if p.healNext {
		at += p.step.For
	}
	injected, healed, overlaps := true, true, false
	for _, q := range a.steps {
		comesAfter := q.step.At >= p.step.At || q.fault.when == whenLast || q.isRetry && !q.healNext
		if q.finished || q.inScenario() || comesAfter {
			continue
		}
		injected = injected && q.healNext
		if q.step.At+q.step.For > at {
			overlaps = true
		} else {
			healed = false
		}
	}
	return !injected || !healed && (p.healNext || !overlaps)
}
