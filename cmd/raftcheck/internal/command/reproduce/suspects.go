package reproduce

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// suspects returns parts of the plan of a failed run that may have caused the failure. The steps
// have the times at which they really ran. The most likely parts come first:
//
//   - each scenario;
//   - the last few faults before the failure;
//   - the last faults, changed to wait for an election if they happened to follow one;
//   - the last fault of each kind, and then of each combination of kind and target.
func suspects(
	h *history.History, plan nemesis.Schedule, rows []check.Result,
) (all [][]nemesis.Step) {
	workStart := campaign.WorkBegan(h)
	steps := campaign.Recorded(h, plan).Repeat(h).Steps
	if failureTime := firstTime(rows); failureTime > 0 {
		steps = slices.DeleteFunc(steps,
			func(s nemesis.Step) bool { return s.At >= failureTime-workStart })
	}
	all = lastScenarios(steps)
	// The final liveness phase mostly reveals damage from earlier faults. So take the last faults
	// before that phase, and append the phase to them.
	endingIndex := slices.IndexFunc(steps,
		func(s nemesis.Step) bool { return s.Scenario == timing.Ending })
	if endingIndex < 0 {
		endingIndex = len(steps)
	}
	for _, n := range []int{2, 1, 3, 5} {
		if n <= endingIndex {
			all = append(all, slices.Concat(lastSteps(steps[:endingIndex], n), steps[endingIndex:]))
		}
	}
	if len(steps) > 1 {
		if tied, ok := tieToElections(lastSteps(steps, 2), elections(h, workStart)); ok {
			all = append(all, tied)
		}
	}
	seen := map[string]bool{}
	for _, byTarget := range []bool{false, true} {
		for _, step := range slices.Backward(steps) {
			kind, kindAndTarget := step.Fault, step.Fault+" "+string(step.Target)
			// A step that waits for an event or a window cannot stand alone: another fault must cause what
			// it waits for.
			if step.On == "" && step.During == "" && !seen[kindAndTarget] && (byTarget || !seen[kind]) {
				seen[kind], seen[kindAndTarget] = true, true
				all = append(all, []nemesis.Step{step})
			}
		}
	}
	return all
}

// lastScenarios returns the steps of each scenario, the last scenario first.
func lastScenarios(steps []nemesis.Step) (all [][]nemesis.Step) {
	seen := map[string]bool{"": true}
	for _, last := range slices.Backward(steps) {
		if !seen[last.Scenario] {
			seen[last.Scenario] = true
			all = append(all, slices.DeleteFunc(slices.Clone(steps),
				func(s nemesis.Step) bool { return s.Scenario != last.Scenario }))
		}
	}
	return all
}

// firstTime returns the time of the earliest violation, or 0 if no finding has a time. A finding in
// a trace has no time, but a later symptom of the same bug often has one.
func firstTime(rows []check.Result) (first time.Duration) {
	for _, row := range rows {
		for _, f := range row.Findings {
			if row.Validity == check.Invalid && f.Time > 0 && (first == 0 || f.Time < first) {
				first = f.Time
			}
		}
	}
	return first
}

// lastSteps returns the last n steps, and the earlier steps that were still active when those
// began. steps must be in order of time.
func lastSteps(steps []nemesis.Step, n int) []nemesis.Step {
	from := steps[len(steps)-n].At
	return slices.DeleteFunc(slices.Clone(steps), func(s nemesis.Step) bool {
		return s.At+s.For <= from && s.At < from
	})
}

// elections returns the times of the plan at which another node was first seen as the leader.
func elections(h *history.History, workStart time.Duration) (times []time.Duration) {
	leader := ""
	for op := range h.Ops.Others() {
		var status sut.Status
		if op.Process != history.Observer || op.F != "status" ||
			json.Unmarshal(op.Value, &status) != nil ||
			!topology.Leads(topology.RoleOf(op.Node, string(status.Leader))) {
			continue
		}
		if leader != "" && leader != op.Node {
			times = append(times, op.Time-workStart)
		}
		leader = op.Node
	}
	return times
}

// nearElection is how close to an election a fault must begin to be tied to it. Nodes are polled,
// so an election may be seen only after a fault that followed it.
const nearElection = 400 * time.Millisecond

// tieToElections makes the steps that began near an election wait for the next change of the
// leader. The first step keeps its time, since it causes the election. ok is false if no step has
// changed.
func tieToElections(steps []nemesis.Step, elections []time.Duration) (_ []nemesis.Step, ok bool) {
	steps = slices.Clone(steps)
	for i := 1; i < len(steps); i++ {
		step := steps[i]
		near := func(t time.Duration) bool { return (step.At - t).Abs() < nearElection }
		if step.On != "" || !slices.ContainsFunc(elections, near) {
			continue
		}
		// With a share of 1 and a single event, nothing is left to chance.
		tied := nemesis.Schedule{Steps: []nemesis.Step{step}}.
			On([]string{"leader_changed"}, 1, rand.New(rand.NewPCG(0, 0))).Steps[0]
		if tied.On == "" { // this kind of fault does not wait for events
			continue
		}
		if step.Target != nemesis.Leader {
			tied.Target = step.Target
		}
		tied.At = max(step.At-2*nearElection, steps[i-1].At)
		tied.For += step.At - tied.At
		steps[i], ok = tied, true
	}
	return steps, ok
}
