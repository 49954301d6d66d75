package harness

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// At a checkpoint, clients have stopped, the cluster settles, and the nodes are compared: their
// digests, the standbys of a SQL database, and the responses to the store's own reads. Every run
// ends with a checkpoint. A run that sends the store's own requests also has the checkpoints that
// the steps of its plan ask for.

// attachRequests lets [Test.Requests] follow the run, and make checkpoints during the work.
func (r *run) attachRequests(in *interpreter, w *watcher) {
	if r.Requests == nil {
		return
	}
	in.requests = r.Requests(
		Live{Now: r.now, Times: r.times(), Stopwatch: r.Stopwatch, run: r, in: in})
	in.compareNodes = func(ctx context.Context) error {
		began := r.now()
		return in.requests.Compare(ctx, began, func() (bool, error) {
			return r.settle(ctx, in, w, began, r.times().QuiescenceWait(), false)
		})
	}
}

// pauseForCheckpoint waits for the pending operations, and makes a checkpoint.
func (in *interpreter) pauseForCheckpoint(ctx context.Context, gen generator.Generator) error {
	began := in.now()
	err := in.awaitIdleClients(gen)
	if err != nil || ctx.Err() != nil {
		return err
	}
	activity := in.activity
	in.activity = nil
	err = in.compareNodes(ctx)
	in.activity = activity
	in.checkpointTime += in.now() - began
	// The clients could not show a recovery meanwhile, so the wait for it begins anew.
	in.recovery.beginPeriod()
	in.prober.overdue = nil
	in.expectRecovery(in.now())
	return err
}

// awaitIdleClients waits until no operation is pending.
func (in *interpreter) awaitIdleClients(gen generator.Generator) (err error) {
	for in.busyWorkers > 0 && err == nil {
		select {
		case result := <-in.results:
			err = in.recordResult(result, gen)
		case op := <-in.observations:
			err = in.record(op)
		}
	}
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

// DirectReader sends the reads of a checkpoint. They stay out of the history of operations, since
// they say nothing about the service. Each node has a client process of its own, so that
// connections stay open.
type DirectReader struct {
	clients   Clients
	processes map[string]history.Process
}

// readerOfNodes returns the run's [DirectReader], with a process for each node that serves now.
func (in *interpreter) readerOfNodes() DirectReader {
	for _, node := range namesOf(in.targets) {
		if _, ok := in.directProcesses[node]; !ok {
			in.directProcesses[node] = in.nextProcess
			in.nextProcess++
		}
	}
	return DirectReader{in.clients, in.directProcesses}
}

// Read returns the completion of op on a node. Calls for different nodes may overlap.
func (d DirectReader) Read(ctx context.Context, node string, op history.Op) history.Op {
	op.Process, op.Type, op.Node = d.processes[node], history.Invoke, node
	return d.clients.Do(ctx, op).Op
}
