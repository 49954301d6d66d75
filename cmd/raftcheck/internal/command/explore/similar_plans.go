package explore

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/nemesis"
)

// SimilarPlans generates plans similar to that of a run, with settings that make failures more
// likely.
type SimilarPlans struct {
	// Config and Plan are the settings and the plan of the original run.
	Config config.Config
	Plan   nemesis.Schedule
	// ShortTimeLimit is the time limit of the runs that choose other faults.
	ShortTimeLimit time.Duration
	// System is the system of the run.
	System sut.System
}

// Generate returns the settings of the nth run, and its plan. For an odd n, the plan is the
// original plan with other seeds, and may have more frequent faults. For an even n, it is a new
// plan with faults of the same kinds.
func (s SimilarPlans) Generate(n int) (config.Config, *nemesis.Schedule) {
	options := Options{base: s.Config.SystemOptions, quick: capability.Of(s.System).QuickOptions}
	if n%2 == 0 {
		space := Space{Base: s.Config, Faults: s.Plan.Faults(), System: s.System, Options: options,
			Events: nemesis.EventsOf(s.System)}
		space.Base.TimeLimit, space.Base.LongFault = min(s.Config.TimeLimit, s.ShortTimeLimit), 0
		space.Fixed = func(setting string) bool {
			return !slices.Contains([]string{"fault-interval", "fault-duration", "max-concurrent-faults",
				"on-events"}, setting)
		}
		return space.Generate(n)
	}
	rng := rand.New(rand.NewPCG(s.Config.Seed, uint64(n)))
	c := s.Config
	c.Seed = uint64(rng.Uint32())
	c.SystemOptions = options.choose(rng).values
	factor := []float64{1, 0.7, 0.5}[rng.IntN(3)]
	shorten := func(d time.Duration) time.Duration {
		return time.Duration(factor * float64(d)).Round(time.Millisecond)
	}
	plan := &nemesis.Schedule{Steps: slices.Clone(s.Plan.Steps)}
	for i := range plan.Steps {
		step := &plan.Steps[i]
		step.At, step.For, step.Seed = shorten(step.At), shorten(step.For), rng.Uint64()
	}
	c.TimeLimit = shorten(c.TimeLimit)
	return c, plan
}
