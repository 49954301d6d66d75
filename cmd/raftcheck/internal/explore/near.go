package explore

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Near draws plans similar to that of a run, with settings that make failures more likely.
type Near struct {
	// Config and Plan are the settings and the plan of the original run.
	Config config.Config
	Plan   nemesis.Schedule
	// Short is the time limit of the runs that draw other faults.
	Short time.Duration
	// Quick is as in [Space].
	Quick map[string]string
}

// Draw returns the settings of the nth run, and its plan. For an odd n, the plan is the original
// plan with other seeds, and may have more frequent faults. For an even n, the plan is nil, and the
// settings draw other faults of the same kinds.
func (s Near) Draw(n int) (config.Config, *nemesis.Schedule) {
	if len(s.Quick) > 0 { // keep the other options of the run, which may include a password
		quick := map[string]string{}
		maps.Copy(quick, s.Config.SystemOptions)
		maps.Copy(quick, s.Quick)
		s.Quick = quick
	}
	if n%2 == 0 {
		space := Space{Base: s.Config, Faults: s.Plan.Faults(), Quick: s.Quick}
		space.Base.TimeLimit = min(s.Config.TimeLimit, s.Short)
		space.Fixed = func(setting string) bool {
			return !slices.Contains([]string{"faults", "fault-interval", "fault-duration",
				"max-concurrent-faults", "on-events", "system-option"}, setting)
		}
		return space.Draw(n), nil
	}
	rng := rand.New(rand.NewPCG(s.Config.Seed, uint64(n)))
	c := s.Config
	c.Seed = uint64(rng.Uint32())
	if rng.IntN(2) == 0 && len(s.Quick) > 0 {
		c.SystemOptions = s.Quick
	}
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
