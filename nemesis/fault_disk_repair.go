package nemesis

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// runBeforeRestart is how long a node that survived a broken disk runs on the healed disk before it
// is restarted. The node may have dropped the data that it could not write. This time lets it write
// more data after the gap, which the restart then exposes.
const runBeforeRestart = 300 * time.Millisecond

// shutdownWait is how long a heal waits for a node to exit because of the errors of its disk. The
// runtimes attribute an exit in that time to the fault, so the heal has to notice the exit and
// start the node again.
const shutdownWait = 2 * time.Second

// restartsSurvivor reads the parameter "survivor", and reports whether a node that is still running
// after disk errors is restarted. The default is true, since saved plans and regression files rely
// on that. New random plans override it; see [randomStepParams].
func (r *paramReader) restartsSurvivor() bool {
	treatment, _ := r.choice("survivor", "whether a node that survives the disk errors is restarted "+
		"when the fault is healed", "leave", "restart")
	return treatment != "leave"
}

// randomStepParams returns the parameters for a randomly generated step of f: the user's
// parameters, plus survivor=leave if f has that parameter and the user has not set it.
func randomStepParams(f Fault) Params {
	given := definitionOf(f).params
	if !slices.Contains(keysOf(ParamsOf(f)), "survivor") {
		return given
	}
	params := Params{"survivor": "leave"}
	maps.Copy(params, given)
	return params
}

// repairDisks heals the disks of a step, and starts the nodes that have exited. Nodes that survived
// disk errors are restarted, so that they read their files again, unless the step has
// survivor=leave. Random plans set that, since a restart would hide that a node is stuck. Survivors
// are always restarted if the store requires that, or if the disk has reverted their writes.
func (e *Env) repairDisks(ctx context.Context, step Step, nodes []sut.NodeID, bad badDisk) error {
	err := e.apply(ctx, step.partID(), nil)
	switch {
	case err != nil || !bad.returnsErrors:
	case bad.restartSurvivor || bad.reverts || capability.Of(e.System).Promises.RestartAfterDiskError:
		wait.Sleep(ctx, runBeforeRestart)
		killed := sameState(nodes, faultState{process: cluster.Kill})
		if err = e.apply(ctx, step.partID(), killed); err == nil {
			err = e.apply(ctx, step.partID(), nil)
		}
	default:
		return inParallel(nodes, func(id sut.NodeID) error { return e.restartIfExits(ctx, id) })
	}
	return errors.Join(err, e.StartExited(ctx, nodes))
}

// restartIfExits records that the process of a node has outlived the errors of its disk. It gives
// the process time to shut down, and starts the node again if it does.
func (e *Env) restartIfExits(ctx context.Context, id sut.NodeID) error {
	isGone := func() bool {
		st, err := e.Cluster.Host(id).State(ctx)
		return err == nil && st == cluster.Gone
	}
	if !isGone() {
		if e.Note != nil {
			e.Note("left_running", id, struct{}{})
		}
		waitCtx, cancel := context.WithTimeout(ctx, shutdownWait)
		defer cancel()
		_ = wait.Until(waitCtx, wait.Interval, isGone) // a timeout is not an error here
	}
	return e.StartExited(ctx, []sut.NodeID{id})
}
