package doctor

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// SimulationTime is the time limit of the runs of [CheckSimulation].
const SimulationTime = 5 * time.Second

// CheckSimulation makes a simulated run twice, and says in one line whether the store can be
// simulated. The error carries the exit code.
func CheckSimulation(ctx context.Context, w io.Writer, q run.Request) error {
	first := run.Do(ctx, q)
	saved, why := first.History()
	if why == nil {
		q.Repeats = run.SimulationOf(saved)
		why = run.Do(ctx, q).Repeats(saved)
	}
	if ctx.Err() != nil {
		return exit.With(exit.Interrupted, nil)
	}
	if code, _ := exit.CodeOf(why); code == exit.Usage {
		return why
	}
	if why != nil {
		return exit.With(exit.Unknown, exit.WithHint(
			fmt.Errorf("%s cannot be simulated: %w", q.System.Name(), why), "use --runtime docker"))
	}
	writeLine(w, "%s can be simulated: two runs with the seed %d were identical", q.System.Name(),
		q.Config.Seed)
	return nil
}
