package doctor

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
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
	why := repeat(ctx, q)
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	if why != nil {
		writeLine(w, "%s cannot be simulated, so use --runtime docker: %s", spec.System.Name(),
			phrase.FirstLine(why.Error()))
		return exit.With(exit.Unknown, nil)
	}
	writeLine(w, "%s can be simulated with --runtime sim: two runs with the seed %d were identical",
		spec.System.Name(), spec.Config.Seed)
	return nil
}

// repeat makes a run twice. It returns nil if the store has served, and both runs were identical.
func repeat(ctx context.Context, q run.Request) error {
	first := run.Do(ctx, q)
	saved, err := first.History()
	if err != nil {
		return err
	}
	for op := range saved.Ops.All() {
		if op.Process.IsClient() && op.Type == history.Ok {
			q.Repeats = run.SimulationOf(saved)
			return run.Do(ctx, q).Repeats(saved)
		}
	}
	return errors.New("no operation succeeded; see raftcheck show " + shell.Quote(first.Dir))
}
