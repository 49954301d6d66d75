package nemesis

import "slices"

// takesTurns reports whether s has the parameter when=in-turn. Such steps run one at a time, in the
// order of the plan.
func (s Step) takesTurns() bool { return s.Params["when"] == whenInTurn }

// followsUnfinished reports whether p has when=in-turn, and an earlier step with that parameter has
// not finished its first attempt.
func (a *agenda) followsUnfinished(p *stepState) bool {
	return p.step.takesTurns() && slices.ContainsFunc(a.steps, func(q *stepState) bool {
		earlier := q.step.At < p.step.At || q.step.At == p.step.At && q.step.ID < p.step.ID
		return q.step.takesTurns() && earlier && !q.finished && !q.isRetry
	})
}
