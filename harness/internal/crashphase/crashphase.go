// Package crashphase carries out the last phase of a run, which tests crash recovery.
//
// During the run, the agent beside each node captures crash states: the files that a kill or a
// power failure could have left on the node's disk. It also captures a baseline, a state without
// data loss. [Phase.Run] cuts each member off from its peers and starts it on its crash states. A
// failure is reported only if the node does not fail in the same way on the baseline or on an empty
// data directory.
package crashphase

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

const (
	// statesPerRun bounds the crash states that the nodes of a run test together.
	statesPerRun = 30
	// crashStateShare limits the time for crash states to 1/crashStateShare of the run's duration so
	// far.
	crashStateShare = 4
	// minStartLimit is the minimum time that an isolated node gets to recover.
	minStartLimit = 2 * time.Second
)

// Phase describes the run whose crash states are tested.
type Phase struct {
	Cluster cluster.Cluster
	// Spec is the specification of Cluster. Spec.CrashStates must not be nil.
	Spec cluster.Spec
	// Nodes are all nodes, spares included. Members are the members at the end of the run.
	Nodes, Members []sut.Node
	// Membership provides the command of a node that joins the cluster. It may be nil.
	Membership sut.Membership
	// Status asks a node for its status. Calls for different nodes overlap.
	Status func(context.Context, sut.NodeID) (sut.Status, error)
	// Patterns recognizes alarms, the lines in which a node reports a bug.
	Patterns *logalarm.Set
	// RunBegan is the origin of the run's clock, and RunLength the duration of the run so far.
	RunBegan  time.Time
	RunLength time.Duration
	// Timing determines how long a node may take to start.
	Timing timing.Timing
	// CatchPanic calls its argument and turns a panic into an error.
	CatchPanic func(func() error) error
}

// Result is the outcome of the phase for one node.
type Result struct {
	Node     sut.NodeID
	Summary  crashstate.Summary
	Failures []crashstate.Failure
}

// Mark tells the agent of a node about an event of the run; see [crashstate.Mark]. It does nothing
// if the host does not support crash states.
func Mark(ctx context.Context, host cluster.Host, mark crashstate.Mark) {
	if host, ok := host.(cluster.Pod); ok {
		// Errors are ignored: the node may have no disk yet, and the run reports the exit of an agent.
		_ = host.CallAgent(ctx, crashstate.OpMark, mark, nil)
	}
}

// Run kills all nodes, and then tests the members in parallel. After an error, or if ctx ends, it
// still returns the results so far. There are none if the runtime does not support crash states.
func (p *Phase) Run(ctx context.Context) ([]Result, error) {
	checks, err := p.isolateNodes(ctx)
	errs, results := make([]error, len(checks)), make([]Result, len(checks))
	var wg sync.WaitGroup
	for i, c := range checks {
		wg.Go(func() {
			errs[i] = p.CatchPanic(func() error {
				if saved := p.Spec.CrashStates.Saved; len(saved) > 0 {
					return c.checkSaved(ctx, saved)
				}
				return c.checkAll(ctx, (statesPerRun+len(checks)-1)/len(checks), p.RunLength/crashStateShare)
			})
			results[i] = Result{c.id, c.summary, c.failures}
		})
	}
	wg.Wait()
	return results, errors.Join(err, errors.Join(errs...))
}

// isolateNodes kills all nodes and cuts their links. It returns a check for each node that has
// crash states to test.
func (p *Phase) isolateNodes(ctx context.Context) (checks []*nodeCheck, _ error) {
	var nodes []isolatedNode
	var ids []sut.NodeID
	for _, n := range p.Nodes {
		host, ok := p.Cluster.Host(n.ID).(cluster.Pod)
		if !ok {
			return nil, nil
		}
		output := &outputReader{patterns: p.Patterns}
		// End all logs before any node is killed, so that they have no errors about missing peers.
		if err := host.Divert(ctx, output.read); err != nil {
			return nil, err
		}
		nodes, ids = append(nodes, isolatedNode{n.ID, host, p.Status, output}), append(ids, n.ID)
	}
	for i, n := range nodes {
		_, err := n.host.Finish(ctx)
		peers := slices.Delete(slices.Clone(ids), i, i+1)
		if err = errors.Join(err, n.host.Cut(ctx, peers)); err != nil {
			return nil, err
		}
		n.output.take() // discard the output of the process that was just killed
		if p.hasStatesToTest(n.id, n.host) {
			checks = append(checks, &nodeCheck{isolatedNode: n, phase: p,
				startLimit: max(minStartLimit, time.Duration(p.Timing.Pace)),
				hangLimit:  p.Timing.ServiceWait()})
		}
	}
	return checks, nil
}

// hasStatesToTest reports whether a node takes part in the phase. If states of an earlier run are
// replayed, the node must own one of them. Otherwise it must have a data directory and be a member,
// since a removed node may rightly refuse to start. A member has no data if a fault began to
// replace it, and the cluster never completed the change.
func (p *Phase) hasStatesToTest(id sut.NodeID, host cluster.Pod) bool {
	if saved := p.Spec.CrashStates.Saved; len(saved) > 0 {
		return slices.ContainsFunc(saved, func(s crashstate.Saved) bool { return s.Node == string(id) })
	}
	return !host.IsWiped() && slices.ContainsFunc(p.Members, func(n sut.Node) bool {
		return n.ID == id && p.Spec.System.Command(n, p.Cluster.Nodes()).DataDir != ""
	})
}

// checkSaved checks the states of an earlier run that belong to the node.
func (c *nodeCheck) checkSaved(ctx context.Context, states []crashstate.Saved) error {
	c.hasSavedStates = true
	for _, saved := range states {
		if saved.Node != string(c.id) {
			continue
		}
		if err := c.launchAs(ctx, saved.Launch); err != nil {
			return err
		}
		err := c.host.CallAgent(ctx, crashstate.OpImport,
			crashstate.Import{State: saved.State, Files: saved.Files, Baseline: saved.Baseline}, nil)
		if err == nil {
			err = c.checkAll(ctx, 1, c.startLimit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// launchAs gives the node the build and the command that it had in an earlier run.
func (c *nodeCheck) launchAs(ctx context.Context, launch crashstate.Launch) error {
	if launch.Upgraded {
		c.host.Upgrade()
	}
	p := c.phase
	if !launch.Joined || p.Membership == nil {
		return nil
	}
	isSelf := func(n sut.Node) bool { return n.ID == c.id }
	self := p.Nodes[slices.IndexFunc(p.Nodes, isSelf)]
	members := slices.DeleteFunc(p.Cluster.Nodes(), isSelf)
	joining := p.Membership.Joining(self, members, slices.Clone(p.Nodes))
	if err := c.host.Join(ctx, joining.Command); err != nil && !endedAtOnce(err) {
		return err
	}
	_, err := c.host.Finish(ctx)
	c.output.take()
	return err
}
