package provision

import (
	"context"
	"fmt"
	"os"

	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/simulation"
)

// openSimulated prepares the programs of a simulation.
func (q Request) openSimulated(ctx context.Context) (*Ready, error) {
	if err := simulation.Check(); err != nil {
		return nil, exit.With(exit.Usage, exit.WithHint(err, "use --runtime docker"))
	}
	r, err := q.preparePrograms(ctx, func(context.Context) error { return nil })
	if err != nil {
		return nil, err
	}
	r.Engine, r.Capabilities = "simulation", simulated.Abilities()
	r.Recorder, err = OwnBuild(q.Machine)
	return r, err
}

// OwnBuild keeps a copy of this program, and identifies it. m may be nil.
func OwnBuild(m *Machine) (history.Build, error) {
	return cached(m.cache(), "own build", func() (history.Build, error) {
		path, err := os.Executable()
		if err == nil {
			path, err = local.KeepProgramAs(path, NodeName) // so that the built-in node shares the copy
		}
		if err != nil {
			return history.Build{}, fmt.Errorf("find raftcheck's own executable: %w", err)
		}
		return localBuilder{}.BuildOf(context.Background(), path)
	})
}

// Pair returns, for each program of r, the program that has its place in other.
func (r *Ready) Pair(other *Ready) map[string]string {
	pairs := map[string]string{r.Image: other.Image, r.UpgradeImage: other.UpgradeImage}
	for id, program := range r.Images {
		pairs[program] = other.Images[id]
	}
	return pairs
}
