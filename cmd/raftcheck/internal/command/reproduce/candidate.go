package reproduce

import (
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

// candidate is a plan that may reproduce a failure.
type candidate struct {
	steps []nemesis.Step
	// repeatFor is the time for which the plan repeats its steps; 0 for no repetition. Each
	// repetition, called a round, is another chance for a rare failure, and costs less than another
	// run.
	repeatFor time.Duration
	// shortValues drops the padding of values, which makes runs slow and which few bugs need.
	shortValues bool
	// asSaved keeps the times and the time limit of the saved run.
	asSaved bool
}

// withSteps returns the candidate with other steps.
func (c candidate) withSteps(steps []nemesis.Step) candidate {
	c.steps = steps
	return c
}

// repeatedFor returns a copy of the candidate that repeats its steps for the given time.
func (c candidate) repeatedFor(d time.Duration) candidate {
	c.repeatFor = d
	return c
}

// maxRounds bounds how often a plan repeats its steps.
const maxRounds = 20

// pauseBetweenRounds returns the time without faults between two rounds, in which the cluster
// recovers.
func pauseBetweenRounds(cfg config.Config) time.Duration {
	return min(max(cfg.FaultInterval-cfg.FaultDuration, 300*time.Millisecond), 2*time.Second)
}

// rounds returns how often the plan has the steps, and the time between the starts of two rounds.
func (c candidate) rounds(cfg config.Config) (n int, period time.Duration) {
	period = (campaign.End(shiftSteps(c.steps, 0)) + pauseBetweenRounds(cfg)).Round(time.Millisecond)
	if len(c.steps) == 0 || (nemesis.Schedule{Steps: c.steps}).Uses(nemesis.UpgradeFault) {
		return 1, period // nodes are upgraded only once
	}
	return min(max(int(c.repeatFor/period), 1), maxRounds), period
}

// firstRound returns the steps, moved to the beginning of the run. They are not moved if the
// clients have a volume to write, since a cluster under faults would accept too little of it.
func (c candidate) firstRound(cfg config.Config) []nemesis.Step {
	start := cfg.Quiet
	if c.asSaved || cfg.Load.Volume > 0 && !c.shortValues {
		start = math.MaxInt64
	}
	for _, step := range c.steps {
		start = min(start, step.At)
	}
	return shiftSteps(c.steps, start)
}

// plan returns all rounds of the candidate, and the settings for a run that ends soon after them.
func (c candidate) plan(cfg config.Config) (config.Config, nemesis.Schedule) {
	n, period := c.rounds(cfg)
	plan := campaign.Repeated(c.firstRound(cfg), n, period)
	end := campaign.End(plan.Steps)
	limit := max(end+campaign.AfterFaults, 3*campaign.AfterFaults).Round(time.Second)
	if c.asSaved {
		limit = max(cfg.TimeLimit, end)
	} else if n == 1 {
		// Stay within the saved time limit. But the saved run may have been cut during a long fault, and
		// the limit must cover all steps.
		limit = min(limit, max(cfg.TimeLimit.Round(time.Millisecond), end))
	}
	cfg.TimeLimit, cfg.LongFault = limit, 0
	if c.shortValues {
		cfg.Load.ValueBytes = 0
	}
	if !plan.Uses(nemesis.UpgradeFault) {
		cfg.UpgradeTo = "" // the plan has no upgrade any more
	}
	return cfg, plan
}

// shiftSteps returns a copy of the steps in which the first step begins at start. Times are rounded
// to milliseconds.
func shiftSteps(steps []nemesis.Step, start time.Duration) []nemesis.Step {
	steps = slices.Clone(steps)
	first := time.Duration(math.MaxInt64)
	for _, step := range steps {
		first = min(first, step.At)
	}
	for i := range steps {
		steps[i].At = (steps[i].At - first + start).Round(time.Millisecond)
		steps[i].For = max(steps[i].For.Round(time.Millisecond), time.Millisecond)
	}
	return steps
}
