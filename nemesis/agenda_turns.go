package nemesis

import "slices"

// takesTurns reports whether s has the parameter when=in-turn. Such steps run one at a time, in the
// order of the plan.
func (s Step) takesTurns() bool { return s.Params["when"] == whenInTurn }

// followsUnfinished reports whether s has when=in-turn, and an earlier step with that parameter has
// not finished its first attempt.
func (a *agenda) followsUnfinished(s *stepState) bool {
	return s.step.takesTurns() && slices.ContainsFunc(a.steps, func(other *stepState) bool {
		earlier := other.step.At < s.step.At || other.step.At == s.step.At && other.step.ID < s.step.ID
		return other.step.takesTurns() && earlier && !other.finished && !other.isRetry
	})
}
