package nemesis

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// Rounds says how a plan repeats its steps.
type Rounds struct {
	// The steps are played Repeat times. These rounds start Period apart.
	Repeat int
	Period time.Duration
	// Focused varies the timing of the rounds, and injects background faults only once.
	Focused bool
}

// Unroll returns the steps of all rounds. The seed chooses the timing of focused rounds.
func (r Rounds) Unroll(steps []Step, seed uint64) (all Schedule) {
	for round := range r.Repeat {
		for _, step := range steps {
			if round >= r.roundsOf(step) {
				continue
			}
			step.At += time.Duration(round) * r.Period
			if round < r.roundsOf(step)-1 {
				// "when" delays a step until all others are over, so only the last round keeps it
				step = step.WithoutWhen()
			}
			all.Steps = append(all.Steps, step)
		}
	}
	if r.Focused {
		varyTiming(all.Steps, rand.New(rand.NewPCG(seed, 0)))
	}
	return all.Number()
}

// LastStart returns the time at which the last round injects a step, if the timing does not vary.
func (r Rounds) LastStart(step Step) time.Duration {
	return step.At + time.Duration(r.roundsOf(step)-1)*r.Period
}

// End returns when the last of the steps ends, or stops waiting for its event.
func (r Rounds) End(steps []Step) (end time.Duration) {
	for _, step := range steps {
		end = max(end, r.LastStart(step)+max(step.For, step.Within))
	}
	return end
}

func (r Rounds) roundsOf(step Step) int {
	if r.Focused && step.IsBackground() {
		return 1
	}
	return r.Repeat
}

// IsBackground reports whether the fault stays active during all the other faults.
func (s Step) IsBackground() bool { return s.Params["when"] == whenThroughout }

// WithoutWhen returns a copy of the step without the parameter "when".
func (s Step) WithoutWhen() Step {
	s.Params = maps.Clone(s.Params)
	delete(s.Params, "when")
	return s
}

// maxVariation is the largest factor by which [varyTiming] stretches or shortens a gap.
const maxVariation = 2.5

// varyTiming changes each gap between injections and heals by a random factor. Their order stays
// the same, and the last heal comes no later than before.
func varyTiming(steps []Step, rng *rand.Rand) {
	var before, after time.Duration
	Retime(steps, func(from, to time.Duration) time.Duration {
		gap := max(time.Duration(float64(to-from)*math.Pow(maxVariation, 2*rng.Float64()-1)), 1)
		before += to - from
		after += gap
		return gap
	})
	Retime(steps, func(from, to time.Duration) time.Duration {
		return time.Duration(float64(to-from) * before.Seconds() / after.Seconds()).
			Truncate(time.Microsecond)
	})
}

// Retime sets the length of each gap between two successive injections or heals to the result of
// newGap. The first injection keeps its time.
func Retime(steps []Step, newGap func(from, to time.Duration) time.Duration) {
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
