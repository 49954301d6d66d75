package suite

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/night"
)

// ExploreOptions are the flags of `raftcheck explore` that are not settings of a run.
type ExploreOptions struct {
	// Out, Known, Budget and Jobs are as in [Options]. The caller locks Out.
	Out, Known string
	Budget     time.Duration
	Jobs       int
	// Scenarios is the share of the time for scenarios; see [explore.Scenarios].
	Scenarios float64
	// Replays is how often the plan of a new failure is replayed before it is shrunk.
	Replays int
	// FailFast ends the search at the first failure. Without Replays, that gets no follow-up.
	FailFast bool
}

// exploreFile stands for the suite file in the reports of [Explore].
const exploreFile = night.ExploreFile

// Explore runs a random search over space, as a suite without a file, a matrix or earlier nights.
// The error carries the exit code.
func Explore(ctx context.Context, env run.Env, space explore.Space, opts ExploreOptions) error {
	s := &suite{env: env, began: time.Now(), dir: &directory{out: opts.Out},
		opts: Options{Store: space.Base.Store, Out: opts.Out, Seed: space.Base.Seed, Budget: opts.Budget,
			SearchJobs: opts.Jobs, Fake: space.Base.Fake, FailFast: opts.FailFast}}
	s.env.Coverage = s.coverage.add
	if err := s.readKnown(opts.Known, opts.Out); err != nil {
		return err
	}
	x, err := s.addSearch(space.System.Name(), space)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	x.Scenarios.TimeShare, x.replays = opts.Scenarios, opts.Replays
	x.noShrinking = opts.FailFast && opts.Replays == 0
	if err := s.planRuns(ctx, exploreFile, nil, nil); err != nil {
		return err
	}
	return s.finish(ctx, s.runAll(ctx))
}
