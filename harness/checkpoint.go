package harness

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// At a checkpoint, clients have stopped, the cluster settles, and the nodes are compared: their
// digests, the standbys of a SQL database, and the responses to the store's own reads. Every run
// ends with a checkpoint. A run that sends the store's own requests also has the checkpoints that
// the steps of its plan ask for.

// plannedCheckpoints is the state of the checkpoints that a plan asks for.
type plannedCheckpoints struct {
	// compareNodes makes a checkpoint while no operation is pending. It is nil if the run has none.
	compareNodes func(context.Context) error
	// due says that a checkpoint follows as soon as no fault is active.
	due bool
	// holdsWrites stops clients from writing between the two checkpoints of a step with [api.Around].
	holdsWrites bool
	// totalPause is the time of all checkpoints, during which the clock of the plan stops.
	totalPause time.Duration
}

// checkpointOf returns the checkpoints that an operation of the nemesis asks for, and its action,
// such as "inject" or "heal". Both are "" if the run has no planned checkpoints, or has a script.
func (in *interpreter) checkpointOf(op *history.Op) (_ api.When, action string) {
	var record timeline.FaultRecord
	hasCheckpoints := in.checkpoints.compareNodes != nil && in.script == nil
	if !hasCheckpoints || !record.Decode(op.Value, &record.Checkpoint, &record.Action) {
		return "", ""
	}
	return api.When(record.Checkpoint), record.Action
}

// checkpointBefore makes the checkpoint before the step that op begins, if the step asks for it.
func (in *interpreter) checkpointBefore(
	ctx context.Context, gen generator.Generator, op *history.Op,
) error {
	when, action := in.checkpointOf(op)
	if when != api.Around || action != "inject" || !in.isFaultFree() {
		return nil
	}
	in.checkpoints.holdsWrites = true
	return in.pauseForCheckpoint(ctx, gen)
}

// checkpointIfDue makes the checkpoint after a step, once all faults are healed.
func (in *interpreter) checkpointIfDue(ctx context.Context, gen generator.Generator) error {
	c := &in.checkpoints
	if !c.due {
		return nil
	}
	c.holdsWrites = false // even if another fault delays the checkpoint
	if !in.isFaultFree() || in.endsEarly {
		return nil
	}
	c.due = false
	return in.pauseForCheckpoint(ctx, gen)
}

// pauseForCheckpoint waits for the pending operations, and makes a checkpoint.
func (in *interpreter) pauseForCheckpoint(ctx context.Context, gen generator.Generator) error {
	var err error
	began := in.now()
	for in.busyWorkers > 0 && err == nil {
		select {
		case result := <-in.results:
			err = in.recordResult(result, gen)
		case op := <-in.observations:
			err = in.record(op)
		}
	}
	if err != nil || ctx.Err() != nil {
		return err
	}
	activity := in.activity
	in.activity = nil
	err = in.checkpoints.compareNodes(ctx)
	in.activity = activity
	in.checkpoints.totalPause += in.now() - began
	// The clients could not show a recovery meanwhile, so the wait for it begins anew.
	in.recovery.beginPeriod()
	in.expectRecovery(in.now())
	return err
}

// compareUntil repeats round, which compares the nodes, until it returns true or the time end has
// come. The pauses between rounds grow up to a second.
func (in *interpreter) compareUntil(
	ctx context.Context, end time.Duration, round func() bool,
) error {
	for pause := retryPause; !round() && in.now() < end; pause = min(2*pause, time.Second) {
		wait.Sleep(ctx, pause)
		if err := errors.Join(in.recordObservations(), in.tick()); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// directReader sends the reads of a checkpoint. They stay out of the history of operations, since
// they say nothing about the service. It maps each node to a client process of its own, so that
// connections stay open.
type directReader map[string]history.Process

// readerOfNodes returns the run's [directReader], with a process for each node that serves now.
func (in *interpreter) readerOfNodes() directReader {
	if in.directReader == nil {
		in.directReader = directReader{}
	}
	for _, node := range namesOf(in.targets) {
		if _, ok := in.directReader[node]; !ok {
			in.directReader[node] = in.nextProcess
			in.nextProcess++
		}
	}
	return in.directReader
}

// read returns the completion of op on a node. Calls for different nodes may overlap.
func (d directReader) read(ctx context.Context, c Clients, node string, op history.Op) history.Op {
	op.Process, op.Type, op.Node = d[node], history.Invoke, node
	return c.Do(ctx, op).Op
}
