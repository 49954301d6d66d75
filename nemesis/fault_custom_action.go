package nemesis

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// execTimeout bounds a command inside a node. It leaves a step time to stop and start the node.
const execTimeout = baseStepTimeout - 10*time.Second

// Act carries out an action of a system file on a node; it serves raftcheck itself. It does nothing
// if another fault has ended or suspended the node's process. An error satisfies [sut.Definite] if
// nothing was done.
func (e *Env) Act(ctx context.Context, id sut.NodeID, a action.Action) error {
	if a.Kind == action.Revive {
		defer e.faults.lock(lockKey{id, processMechanismName})()
		if e.faults.stateOf(id).process != "" {
			return nil
		}
		return e.Cluster.Host(id).Start(ctx)
	}
	host, err := hostOf[cluster.Pod](e, id)
	if err != nil {
		return sut.Failed(err)
	}
	// A signal would end a booting process that has not installed its handlers yet.
	needsReadyNode := !a.Offline && a.Kind != action.Stop
	if needsReadyNode && e.faults.stateOf(id).process == "" {
		if err := e.awaitReady(ctx, id); err != nil {
			return sut.Failed(err)
		}
	}
	err = e.actUnlessHeld(ctx, id, host, a)
	if a.Kind != action.Start {
		return err
	}
	if err == nil {
		e.activity.recordRestart(id)
		err = e.awaitReady(ctx, id)
	}
	if errors.Is(err, errExited) && e.faults.stateOf(id).declaredHarms.Any(history.Misconfigures) {
		return nil // the node may refuse its arguments
	}
	return err
}

func (e *Env) actUnlessHeld(
	ctx context.Context, id sut.NodeID, host cluster.Pod, a action.Action,
) error {
	if a.Kind != action.Exec || a.Offline {
		defer e.faults.lock(lockKey{id, processMechanismName})()
	}
	switch {
	case e.faults.stateOf(id).process != "":
		return sut.Failed(errors.New("another fault has ended or suspended the process"))
	case a.Kind == action.Stop:
		sig := cluster.Signal(strings.ToLower(a.Signal))
		e.noteStop(id, sig)
		return e.sendSignal(ctx, e.Cluster.Host(id), sig)
	}
	ctx, cancel := e.withTimeout(ctx, execTimeout)
	defer cancel()
	return host.Act(ctx, a)
}
