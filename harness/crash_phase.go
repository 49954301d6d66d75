package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/internal/crashphase"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// markCrashStates tells the agents in the background about an event; see [crashstate.Mark].
func (r *run) markCrashStates(ctx context.Context, event string, members []sut.Node) {
	if r.Spec.CrashStates == nil {
		return
	}
	for _, n := range cluster.AllNodes(r.cluster) {
		host := r.cluster.Host(n.ID)
		mark := crashstate.Mark{Event: event, IsMember: slices.Contains(members, n)}
		r.pendingMarks.Go(func() { crashphase.Mark(ctx, host, mark) })
	}
}

// checkCrashStates runs the [crashphase], which kills all nodes, and records its results in the
// history. If ctx ends, it records the results so far.
func (r *run) checkCrashStates(ctx context.Context, in *interpreter) error {
	if r.Spec.CrashStates == nil {
		return nil
	}
	r.Stopwatch.Begin(timing.CrashStatesPhase)
	r.pendingMarks.Wait()
	runEnd := r.now() // all results get this time, so that the phase does not lengthen the history
	phase := crashphase.Phase{
		Cluster: r.cluster, Spec: r.Spec, Nodes: cluster.AllNodes(r.cluster), Members: in.members,
		Membership: r.system.Membership, Status: in.clients.Status, Patterns: r.patterns,
		RunBegan: r.began, RunLength: runEnd, Timing: r.times(),
		CatchPanic: func(do func() error) error { return CatchPanic(r.Log, do) },
	}
	results, err := phase.Run(ctx)
	if ctx.Err() != nil {
		err = r.ownFailure(ctx, in)
	} else if err != nil {
		err = fmt.Errorf("start the nodes on their crash states: %w", err)
	}
	for _, result := range results {
		node := string(result.Node)
		for _, f := range result.Failures {
			err = errors.Join(err, in.record(observation(runEnd, crashstate.FailureObservation, node, f)))
		}
		summary := observation(runEnd, crashstate.SummaryObservation, node, result.Summary)
		err = errors.Join(err, in.record(summary))
	}
	return err
}
