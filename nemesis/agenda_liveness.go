package nemesis

// The liveness phase ends the plan of a search: its faults test that the cluster still makes
// progress after the main plan. It is stored as the scenario named "ending". Unlike other
// scenarios, it also waits for the steps that belong to no scenario, however late they are. Those
// steps never wait for the liveness phase.

// inLivenessPhase reports whether s is a step of the liveness phase.
func (s Step) inLivenessPhase() bool { return s.Policy().TestsLiveness }

// waitsForMainPlan reports whether s is a step of the liveness phase whose next action has to wait
// for earlier steps outside scenarios.
//
// Every action waits until all earlier steps are injected. It also waits for the heals that are
// planned before it, with one exception: an injection that is planned to overlap an earlier fault
// waits for no heal. Its fault is then already in effect when the earlier faults are healed, so the
// cluster depends on the returning nodes.
func (a *agenda) waitsForMainPlan(s *stepState) bool {
	if !s.step.inLivenessPhase() {
		return false
	}
	allInjected, allHealed, overlaps := true, true, false
	for _, other := range a.steps {
		injectsAgain := other.isRetry() && other.injects()
		comesAfter := other.step.At >= s.step.At || other.comesLast() || injectsAgain
		if other.stage == finished || other.inScenario() || comesAfter {
			continue
		}
		allInjected = allInjected && !other.injects()
		if other.step.At+other.step.For > s.plannedTime() {
			overlaps = true
		} else {
			allHealed = false
		}
	}
	ignoresHeals := s.injects() && overlaps
	return !allInjected || !allHealed && !ignoresHeals
}
