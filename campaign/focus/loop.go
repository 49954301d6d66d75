// Package focus builds focused plans, which repeat a few faults many times with varied timing. An
// ordinary plan gives a narrow race one chance per run, and spends the rest of its time on the boot
// and on unrelated faults. A focused plan gives the race dozens of chances.
//
// Commands that reproduce a failure repeat the faults that preceded it, see [Suspects].
package focus

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/story"
)

// Loop is a plan that repeats its steps, as a regression file describes it.
type Loop struct {
	// Steps is played Repeat times. These rounds start Period apart.
	Steps  []nemesis.Step
	Repeat int
	Period time.Duration
	// Focused varies the timing of the rounds, and injects background faults only once.
	Focused bool
	// Story is the story that Steps belong to, or nil. A story is not repeated.
	Story story.Story
}

// Plan returns the steps of all rounds. The seed chooses the timing of a focused loop.
func (l Loop) Plan(seed uint64) (plan nemesis.Schedule) {
	if l.Story != nil {
		return l.Story.Plan()
	}
	for round := range l.Repeat {
		for _, step := range l.Steps {
			if round >= l.roundsOf(step) {
				continue
			}
			step.At += time.Duration(round) * l.Period
			if round < l.roundsOf(step)-1 {
				// "when" delays a step until all others are over, so only the last round keeps it
				step.Params = withoutWhen(step.Params)
			}
			plan.Steps = append(plan.Steps, step)
		}
	}
	if l.Focused {
		varyTiming(plan.Steps, rand.New(rand.NewPCG(seed, 0)))
	}
	return plan.Number()
}

// LastStart returns the time at which the last round injects a step, if the timing does not vary.
func (l Loop) LastStart(step nemesis.Step) time.Duration {
	return step.At + time.Duration(l.roundsOf(step)-1)*l.Period
}

// End returns when the last step ends, or stops waiting for its event.
func (l Loop) End() (end time.Duration) {
	for _, step := range l.Steps {
		end = max(end, l.LastStart(step)+max(step.For, step.Within))
	}
	return end
}

func (l Loop) roundsOf(step nemesis.Step) int {
	if l.Focused && isBackground(step) {
		return 1
	}
	return l.Repeat
}

// isBackground reports whether a fault stays active during all the other faults.
func isBackground(step nemesis.Step) bool { return step.Params["when"] == "throughout" }

// splitBackground separates the background faults from the other steps.
func splitBackground(steps []nemesis.Step) (background, others []nemesis.Step) {
	for _, step := range steps {
		if isBackground(step) {
			background = append(background, step)
		} else {
			others = append(others, step)
		}
	}
	return background, others
}

func withoutWhen(params nemesis.Params) nemesis.Params {
	params = maps.Clone(params)
	delete(params, "when")
	return params
}

// maxVariation is the largest factor by which [varyTiming] stretches or shortens a gap.
const maxVariation = 2.5

// varyTiming changes each gap between injections and heals by a random factor. Their order stays
// the same, and the last heal comes no later than before.
func varyTiming(steps []nemesis.Step, rng *rand.Rand) {
	var before, after time.Duration
	retime(steps, func(from, to time.Duration) time.Duration {
		gap := max(time.Duration(float64(to-from)*math.Pow(maxVariation, 2*rng.Float64()-1)), 1)
		before += to - from
		after += gap
		return gap
	})
	retime(steps, func(from, to time.Duration) time.Duration {
		return time.Duration(float64(to-from) * before.Seconds() / after.Seconds()).
			Truncate(time.Microsecond)
	})
}

// retime sets the length of each gap between two successive injections or heals to the result of
// newGap. The first injection keeps its time.
func retime(steps []nemesis.Step, newGap func(from, to time.Duration) time.Duration) {
	var times []time.Duration
	for _, step := range steps {
		times = append(times, step.At, step.At+step.For)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	moved := map[time.Duration]time.Duration{}
	for i, t := range times {
		moved[t] = t
		if i > 0 {
			moved[t] = moved[times[i-1]] + newGap(times[i-1], t)
		}
	}
	for i, step := range steps {
		steps[i].At, steps[i].For = moved[step.At], moved[step.At+step.For]-moved[step.At]
	}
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
