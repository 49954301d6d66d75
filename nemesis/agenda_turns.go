package nemesis

import "slices"

// takesTurns reports whether s has the parameter when=in-turn.
func (s Step) takesTurns() bool { return s.Params["when"] == inTurn }

// followsUnfinished reports whether p takes turns with an earlier step that is not over.
func (a *agenda) followsUnfinished(p *planned) bool {
	return p.step.takesTurns() && slices.ContainsFunc(a.steps, func(q *planned) bool {
		earlier := q.step.At < p.step.At || q.step.At == p.step.At && q.step.ID < p.step.ID
		return q.step.takesTurns() && earlier && !q.over && !q.again
	})
}
