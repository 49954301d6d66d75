package run

import (
	"context"
	"maps"
	"sync"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/output"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/antithesis"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
)

// CoverageFunc receives the coverage of a run with these settings, if that has any. Several runs
// may call it at once.
type CoverageFunc func(config.Config, *coverage.Set)

// printedGoals has the goals of the assertions that nodes print instead of writing them to a file.
type printedGoals struct {
	mu    sync.Mutex
	goals coverage.Goals
}

// before returns a function that reads a line of a node's log, and passes it to next.
func (p *printedGoals) before(next func(sut.NodeID, []byte)) func(sut.NodeID, []byte) {
	return func(id sut.NodeID, line []byte) {
		if a := antithesis.Parse(line); a.IsGoal() {
			p.mu.Lock()
			p.goals.Record(a)
			p.mu.Unlock()
		}
		next(id, line)
	}
}

// collectCoverage fetches the coverage from the agents of a cluster. It passes the coverage on, or
// saves it with the run if the user has not asked for it.
func (r *running) collectCoverage(ctx context.Context, c cluster.Cluster) {
	var agents []coverage.Agent
	for _, n := range nodesAndSpares(c) {
		if agent, ok := c.Host(n.ID).(coverage.Agent); ok {
			agents = append(agents, agent)
		}
	}
	r.printed.mu.Lock()
	printed := maps.Clone(r.printed.goals)
	r.printed.mu.Unlock()
	set := coverage.Collect(ctx, r.System.Name(), agents, printed)
	set.Hide(r.secrets.Text)
	switch {
	case set.IsEmpty():
	case r.Coverage != nil:
		r.Coverage(r.Config, set)
	default:
		if err := set.Save(r.dir.Dir(), output.Write); err != nil {
			r.log.Warn("save the coverage", "error", err)
			return
		}
		r.coverage = set.Summary()
	}
}
