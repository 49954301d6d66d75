package focus

import (
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// repeatable returns a step like the given step that can occur in every round.
func repeatable(step nemesis.Step, nodes int) nemesis.Step {
	if !step.IsBackground() && step.Fault != nemesis.UpgradeFault {
		step = step.WithoutWhen()
	}
	step.Chosen = maps.Clone(step.Chosen)
	delete(step.Chosen, "phases") // the times of a fault that switches on and off should vary too
	if step.Fault != faultname.MembershipStep {
		return step
	}
	f, err := nemesis.Catalog{}.Configure(faultname.OfChange(step.Params["do"]), nil)
	if err == nil && nemesis.Fits(f, nodes) {
		step.Fault, step.Params, step.Chosen = f.Name(), nil, nil
	}
	return step
}

// plainRoles has a substitute for each role that only a scenario or an event defines.
var plainRoles = map[nemesis.Target]nemesis.Target{
	"subject": nemesis.Follower, "third": nemesis.Follower, "others": nemesis.Minority,
	nemesis.Struck: nemesis.Leader,
}

// independent returns a copy of each step without its dependencies on other steps: the copy waits
// for no event or window, and belongs to no scenario.
func independent(steps ...nemesis.Step) (copies []nemesis.Step) {
	for _, step := range steps {
		step.On, step.During, step.Within, step.Scenario = "", "", 0, ""
		if role, ok := plainRoles[step.Target]; ok {
			step.Target = role
		}
		copies = append(copies, step)
	}
	return copies
}

// asScenario returns the steps as a scenario. They then keep their order however slow the cluster
// is. Each round also waits until all nodes serve, since its faults might revive a stuck node.
func asScenario(steps []nemesis.Step) []nemesis.Step {
	steps = slices.Clone(steps)
	for i, step := range steps {
		if step.On != "" { // it would hold up the step that causes its event
			steps[i] = independent(step)[0]
		}
		steps[i].Scenario = timing.Focused
	}
	return steps
}

// shortened returns a copy of the steps in which no gap between injections and heals is longer than
// limit. Unless duringFaults is set, it shortens only the gaps in which no fault is active.
func shortened(steps []nemesis.Step, limit time.Duration, duringFaults bool) []nemesis.Step {
	result := slices.Clone(steps)
	nemesis.Retime(result, func(from, to time.Duration) time.Duration {
		isActive := func(s nemesis.Step) bool { return s.At <= from && to <= s.At+s.For }
		if !duringFaults && slices.ContainsFunc(steps, isActive) {
			return to - from
		}
		return min(to-from, limit)
	})
	return result
}

// splitBackground separates the background faults from the other steps.
func splitBackground(steps []nemesis.Step) (background, others []nemesis.Step) {
	for _, step := range steps {
		if step.IsBackground() {
			background = append(background, step)
		} else {
			others = append(others, step)
		}
	}
	return background, others
}

// startingAt returns a copy of the steps in which the first step begins at start. Times are rounded
// to milliseconds.
func startingAt(steps []nemesis.Step, start time.Duration) []nemesis.Step {
	steps = slices.Clone(steps)
	first := firstStart(steps)
	for i := range steps {
		steps[i].At = (steps[i].At - first + start).Round(time.Millisecond)
		steps[i].For = max(steps[i].For.Round(time.Millisecond), time.Millisecond)
	}
	return steps
}

// firstStart returns when the earliest step begins, or 0 if there are no steps.
func firstStart(steps []nemesis.Step) (first time.Duration) {
	for i, step := range steps {
		if i == 0 || step.At < first {
			first = step.At
		}
	}
	return first
}
