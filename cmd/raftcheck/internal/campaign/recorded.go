package campaign

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

// WorkBegan returns the time in a history from which the times of its plan count.
func WorkBegan(h *history.History) time.Duration {
	for op := range h.Ops.Others() {
		if op.Process == history.Observer && op.F == "phase" && string(op.Value) == `"work"` {
			return op.Time
		}
	}
	return 0
}

// eventWait is how long a recorded step waits for its event or its window, at least.
const eventWait = 1500 * time.Millisecond

// Recorded returns the faults of a history as they happened: at the times at which they began, for
// as long as they lasted, and without the faults that were skipped. The lines of a history lack the
// seed and the parameters of a step. A step takes them from the step in planned that has the same
// number and fault, if there is one.
func Recorded(h *history.History, planned nemesis.Schedule) nemesis.Schedule {
	began, byID := WorkBegan(h), map[int]nemesis.Step{}
	for _, step := range planned.Steps {
		byID[step.ID] = step
	}
	var steps []nemesis.Step
	asked := map[int]history.Op{} // the latest request to inject each step
	open := map[int]int{}         // the position in steps of each step that is not healed yet
	for op := range h.Ops.Others() {
		var v nemesis.Value
		if op.Process != history.Nemesis || json.Unmarshal(op.Value, &v) != nil {
			continue
		}
		switch {
		case v.Action == "heal":
			for id, at := range open {
				if id == v.Step || op.F == "heal" { // the last heal ends all faults
					steps[at].For = max(op.Time-began-steps[at].At, time.Millisecond)
					delete(open, id)
				}
			}
		case op.Type == history.Invoke:
			asked[v.Step] = op
		case v.Outcome != nemesis.SkippedFault && asked[v.Step].F == op.F &&
			!slices.ContainsFunc(steps, func(s nemesis.Step) bool { return s.ID == v.Step }):
			step := recordedStep(asked[v.Step], v, byID[v.Step])
			step.At = max(step.At-began, 0)
			step.For = max(h.Ops.End()-began-step.At, time.Millisecond) // unless a line heals it
			open[v.Step] = len(steps)
			steps = append(steps, step)
		}
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.At, b.At) })
	return nemesis.Schedule{Steps: steps}
}

// recordedStep returns the step that a line asked for and that ended with the value done.
func recordedStep(asked history.Op, done nemesis.Value, planned nemesis.Step) nemesis.Step {
	step := nemesis.Step{ID: done.Step, Fault: asked.F, Seed: uint64(done.Step)}
	if planned.Fault == step.Fault {
		step = planned
	}
	step.At, step.Target, step.On, step.Within = asked.Time, done.Target, "", 0
	step.Scenario, step.During = done.Scenario, done.Window
	evidence, _ := done.Evidence.(map[string]any)
	if event, ok := evidence["event"].(string); ok {
		step.On, step.Within = event, max(planned.Within, eventWait)
	} else if step.During != "" {
		step.Within = max(planned.Within, eventWait)
	} else if step.Target == nemesis.Struck { // the event is not known
		step.Target = nemesis.Leader
	}
	return step
}
