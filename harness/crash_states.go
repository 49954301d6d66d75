package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/timing"
)

const (
	// statesPerRun bounds the crash states that the nodes of a run test together.
	statesPerRun = 30
	// crashStateShare limits the time for crash states to 1/crashStateShare of the run's duration so
	// far.
	crashStateShare = 4
	// minStartLimit is the least time that a lone node gets to recover.
	minStartLimit = 2 * time.Second
)

// markCrashStates tells the agents of an event, see [crashstate.Mark].
func (r *run) markCrashStates(ctx context.Context, event string, members []sut.Node) {
	if r.Spec.CrashStates == nil {
		return
	}
	for _, n := range r.allNodes() {
		if host, ok := r.cluster.Host(n.ID).(crashHost); ok {
			mark := crashstate.Mark{Event: event, IsMember: slices.Contains(members, n)}
			// A node may have no disk yet. If its agent has ended, the run reports that.
			r.marking.Go(func() { _ = host.CallAgent(ctx, crashstate.OpMark, mark, nil) })
		}
	}
}

// checkCrashStates ends the cluster, starts each member alone on its crash states, and records the
// results. If ctx ends, it records the results so far.
func (r *run) checkCrashStates(ctx context.Context, in *interpreter) error {
	if r.Spec.CrashStates == nil {
		return nil
	}
	r.Stopwatch.Begin(timing.CrashStatesPhase)
	r.marking.Wait()
	ended := r.now() // the time of the results, so that the run does not seem longer
	checks, err := r.isolateNodes(ctx, in)
	errs := make([]error, len(checks))
	var all sync.WaitGroup
	for i, c := range checks {
		all.Go(func() {
			errs[i] = recovered(r.Log, func() error {
				if saved := r.Spec.CrashStates.Saved; len(saved) > 0 {
					return c.checkSaved(ctx, saved)
				}
				return c.checkAll(ctx, (statesPerRun+len(checks)-1)/len(checks), ended/crashStateShare)
			})
		})
	}
	all.Wait()
	if err = errors.Join(err, errors.Join(errs...)); ctx.Err() != nil {
		err = r.ownFailure(ctx, in)
	} else if err != nil {
		err = fmt.Errorf("start the nodes on their crash states: %w", err)
	}
	for _, c := range checks {
		node := string(c.id)
		for _, f := range c.failures {
			err = errors.Join(err, in.record(observation(ended, crashresult.FailureObservation, node, f)))
		}
		summary := observation(ended, crashresult.SummaryObservation, node, c.summary)
		err = errors.Join(err, in.record(summary))
	}
	return err
}

// isolateNodes kills all nodes and cuts their links. It returns a check for each node that has
// crash states to test.
func (r *run) isolateNodes(ctx context.Context, in *interpreter) (checks []*nodeCheck, _ error) {
	var lone []loneNode
	var ids []sut.NodeID
	for _, n := range r.allNodes() {
		host, ok := r.cluster.Host(n.ID).(crashHost)
		if !ok {
			return nil, nil
		}
		output := &outputReader{patterns: r.patterns}
		if err := host.Divert(ctx, output.read); err != nil { // before a node can miss its peers
			return nil, err
		}
		lone, ids = append(lone, loneNode{n.ID, host, in.clients, output}), append(ids, n.ID)
	}
	for i, n := range lone {
		_, err := n.host.Finish(ctx)
		if err = errors.Join(err, n.host.Cut(ctx, slices.Delete(slices.Clone(ids), i, i+1))); err != nil {
			return nil, err
		}
		if n.output.take(); r.hasStatesToTest(n.id, in) {
			checks = append(checks, &nodeCheck{loneNode: n, run: r,
				limit: max(minStartLimit, time.Duration(r.times().Pace)), hangLimit: r.times().ServiceWait()})
		}
	}
	return checks, nil
}

// hasStatesToTest reports whether a node is tested. A node that has left the cluster may refuse to
// start.
func (r *run) hasStatesToTest(id sut.NodeID, in *interpreter) bool {
	if saved := r.Spec.CrashStates.Saved; len(saved) > 0 {
		return slices.ContainsFunc(saved, func(s crashstate.Saved) bool { return s.Node == string(id) })
	}
	return slices.ContainsFunc(in.members, func(n sut.Node) bool {
		return n.ID == id && r.Spec.System.Command(n, r.cluster.Nodes()).DataDir != ""
	})
}

// checkSaved checks the states of an earlier run that belong to the node.
func (c *nodeCheck) checkSaved(ctx context.Context, all []crashstate.Saved) error {
	c.hasSavedStates = true
	for _, saved := range all {
		if saved.Node != string(c.id) {
			continue
		}
		if err := c.launchAs(ctx, saved.Launch); err != nil {
			return err
		}
		err := c.host.CallAgent(ctx, crashstate.OpImport,
			crashstate.Import{State: saved.State, Files: saved.Files, Baseline: saved.Baseline}, nil)
		if err == nil {
			err = c.checkAll(ctx, 1, c.limit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// launchAs gives the node the build and the command that it had in an earlier run.
func (c *nodeCheck) launchAs(ctx context.Context, how crashstate.Launch) error {
	if host, ok := c.host.(cluster.Upgrader); ok && how.Upgraded {
		host.Upgrade()
	}
	r := c.run
	host, ok := c.host.(cluster.Joiner)
	if !ok || !how.Joined || r.system.Membership == nil {
		return nil
	}
	members := slices.DeleteFunc(r.cluster.Nodes(), func(n sut.Node) bool { return n.ID == c.id })
	joining := r.system.Membership.Joining(r.lookupNodes([]sut.NodeID{c.id})[0], members, r.allNodes())
	if err := host.Join(ctx, joining.Command); err != nil && !endedAtOnce(err) {
		return err
	}
	_, err := c.host.Finish(ctx)
	c.output.take()
	return err
}
