package doctor

import (
	"context"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// simulationTime is the time limit of the runs of [CheckSimulation].
const simulationTime = 5 * time.Second

// CheckSimulation makes a simulated run twice, and says in one line whether the store can be
// simulated. The error carries the exit code.
func CheckSimulation(ctx context.Context, w io.Writer, env run.Env, cfg config.Config) error {
	cfg.Runtime, cfg.TimeLimit = rights.Simulated, simulationTime
	spec, err := run.Resolve(env.Catalog, cfg)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	q := env.RequestFor(spec)
	q.Watch = nil
	first := run.Do(ctx, q)
	saved, why := first.History()
	if why == nil {
		q.Repeats = run.SimulationOf(saved)
		why = run.Do(ctx, q).Repeats(saved)
	}
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	if why != nil {
		writeLine(w, "%s cannot be simulated, so use --runtime docker: %s", spec.System.Name(),
			phrase.FirstLine(why.Error()))
		return exit.With(exit.Unknown, nil)
	}
	writeLine(w, "%s can be simulated with --runtime sim: two runs were identical, and %s: "+
		"raftcheck show %s", spec.System.Name(), first.Outcome(), shell.Quote(first.Dir))
	return nil
}
