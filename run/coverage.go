package run

import (
	"context"
	"maps"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// CoverageFunc receives the settings and the code coverage of a run. It is not called for runs
// without coverage. Several runs may call it at once.
type CoverageFunc func(config.Config, *coverage.Set)

// printedGoals collects coverage goals from the Antithesis assertions that nodes print to their
// logs instead of writing them to a file. A goal is a condition that some run should reach.
type printedGoals struct {
	mu    sync.Mutex
	goals coverage.Goals
}

// intercept returns a handler for log lines that records any goal in a line, and then passes the
// line to next.
func (p *printedGoals) intercept(next func(sut.NodeID, []byte)) func(sut.NodeID, []byte) {
	return func(id sut.NodeID, line []byte) {
		if a := antithesis.Parse(line); a.IsGoal() {
			p.mu.Lock()
			p.goals.Record(a)
			p.mu.Unlock()
		}
		next(id, line)
	}
}

// collectCoverage fetches the coverage from the agents of a cluster.
func (r *activeRun) collectCoverage(ctx context.Context, c cluster.Cluster) {
	var agents []coverage.Agent
	for _, n := range cluster.AllNodes(c) {
		if agent, ok := c.Host(n.ID).(cluster.Pod); ok {
			agents = append(agents, agent)
		}
	}
	r.printedGoals.mu.Lock()
	printed := maps.Clone(r.printedGoals.goals)
	r.printedGoals.mu.Unlock()
	set := coverage.Collect(ctx, r.System.Name(), agents, printed)
	set.Hide(r.secrets.Text)
	if !set.IsEmpty() {
		r.ending.Coverage, r.ending.RawProfiles = set, set.RawProfiles
	}
}

// deliverCoverage passes the coverage of the run to [Request.Coverage] if that is set. Otherwise it
// saves the coverage in the run's directory, and returns [Result.Coverage].
func (p *Prepared) deliverCoverage() *coverage.Summary {
	set := p.ending.Coverage
	if set == nil {
		return nil
	}
	if set.RawProfiles = p.ending.RawProfiles; p.q.Coverage != nil {
		p.q.Coverage(p.q.Config, set)
		return nil
	}
	if err := set.Save(p.dir.Dir(), output.Write); err != nil {
		p.log.Warn("save the coverage", "error", err)
		return nil
	}
	return set.Summary()
}
