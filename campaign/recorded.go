package campaign

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

// WorkBegan returns when the workload began in a history. The times in a plan are relative to it.
func WorkBegan(h *history.History) time.Duration {
	for op := range h.Ops.Others() {
		if op.Process == history.Observer && op.F == "phase" && string(op.Value) == `"work"` {
			return op.Time
		}
	}
	return 0
}

// eventWait is the minimum time for which a reconstructed step waits for its trigger event or
// window.
const eventWait = 1500 * time.Millisecond

// Recorded returns the faults of a history as they happened: at the times at which they began, for
// as long as they lasted, and without the faults that were skipped. The lines of a history lack the
// seed and the parameters of a step. A step takes them from the step in planned that has the same
// number and fault, if there is one.
func Recorded(h *history.History, planned nemesis.Schedule) nemesis.Schedule {
	workStart, byID := WorkBegan(h), map[int]nemesis.Step{}
	for _, step := range planned.Steps {
		byID[step.ID] = step
	}
	var steps []nemesis.Step
	invocations := map[int]history.Op{} // the latest request to inject each step
	unhealed := map[int]int{}           // the position in steps of each step that is not healed yet
	for op := range h.Ops.Others() {
		var v nemesis.Value
		if op.Process != history.Nemesis || json.Unmarshal(op.Value, &v) != nil {
			continue
		}
		switch {
		case v.Action == "heal":
			for id, i := range unhealed {
				if id == v.Step || op.F == "heal" { // the last heal ends all faults
					steps[i].For = max(op.Time-workStart-steps[i].At, time.Millisecond)
					delete(unhealed, id)
				}
			}
		case op.Type == history.Invoke:
			invocations[v.Step] = op
		case v.Outcome != nemesis.SkippedFault && invocations[v.Step].F == op.F &&
			!slices.ContainsFunc(steps, func(s nemesis.Step) bool { return s.ID == v.Step }):
			step := recordedStep(invocations[v.Step], v, byID[v.Step])
			step.At = max(step.At-workStart, 0)
			step.For = max(h.Ops.End()-workStart-step.At, time.Millisecond) // unless a line heals it
			unhealed[v.Step] = len(steps)
			steps = append(steps, step)
		}
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.At, b.At) })
	return nemesis.Schedule{Steps: steps}
}

// recordedStep reconstructs a step from the invocation and the completion of its fault in a
// history. planned supplies the seed and the parameters if it has the same fault.
func recordedStep(
	invocation history.Op, completion nemesis.Value, planned nemesis.Step,
) nemesis.Step {
	step := nemesis.Step{ID: completion.Step, Fault: invocation.F, Seed: uint64(completion.Step)}
	if planned.Fault == step.Fault {
		step = planned
	}
	step.At, step.Target, step.On, step.Within = invocation.Time, completion.Target, "", 0
	step.Scenario, step.During = completion.Scenario, completion.Window
	evidence, _ := completion.Evidence.(map[string]any)
	if event, ok := evidence["event"].(string); ok {
		step.On, step.Within = event, max(planned.Within, eventWait)
	} else if step.During != "" {
		step.Within = max(planned.Within, eventWait)
	} else if step.Target == nemesis.Struck { // the event is not known
		step.Target = nemesis.Leader
	}
	return step
}
