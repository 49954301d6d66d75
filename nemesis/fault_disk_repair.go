package nemesis

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

// runBeforeRestart is how long a node that survived a broken disk runs on the healed disk before it
// is restarted. It may have lost the data that it could not write, and continue without it.
const runBeforeRestart = 300 * time.Millisecond

// shutdownWait is how long a heal waits for a node to exit because of the errors of its disk. The
// runtimes treat an exit in that time as requested, so the run expects the node to come back.
const shutdownWait = 2 * time.Second

// restartsSurvivor reads the parameter survivor. A step without it restarts the node, since saved
// plans and regression files rely on that; see [drawnParams].
func (s *settings) restartsSurvivor() bool {
	what, _ := s.choice("survivor", "whether a node that survives the disk errors is restarted "+
		"when the fault is healed", "leave", "restart")
	return what != "leave"
}

// drawnParams returns the parameters of a random step of f. Such a step leaves a survivor alone,
// unless the user has chosen otherwise.
func drawnParams(f Fault) Params {
	given := dataOf(f).params
	if !slices.Contains(keysOf(ParamsOf(f)), "survivor") {
		return given
	}
	params := Params{"survivor": "leave"}
	maps.Copy(params, given)
	return params
}

// repairDisks heals the disks of a step, and starts nodes that have exited. A restart would cure a
// node that errors have left stuck, so the others are restarted only if the store needs that, or if
// the step is to make them read their files again.
func (e *Env) repairDisks(ctx context.Context, step Step, nodes []sut.NodeID, bad badDisk) error {
	err := e.impose(ctx, step.piece(), nil)
	switch {
	case err != nil || !bad.fails:
	case bad.restart || bad.reverts || capability.Of(e.System).Promises.RestartAfterDiskError:
		wait.Sleep(ctx, runBeforeRestart)
		if err = e.impose(ctx, step.piece(), forEach(nodes, impact{process: cluster.Kill})); err == nil {
			err = e.impose(ctx, step.piece(), nil)
		}
	default:
		return each(nodes, func(id sut.NodeID) error { return e.leaveRunning(ctx, id) })
	}
	return errors.Join(err, e.StartExited(ctx, nodes))
}

// leaveRunning records that the process of a node has outlived the errors of its disk. It gives the
// process time to shut down, and starts the node again if it does.
func (e *Env) leaveRunning(ctx context.Context, id sut.NodeID) error {
	isGone := func() bool {
		st, err := e.Cluster.Host(id).State(ctx)
		return err == nil && st == cluster.Gone
	}
	if !isGone() {
		if e.Note != nil {
			e.Note("left_running", id, struct{}{})
		}
		limited, cancel := context.WithTimeout(ctx, shutdownWait)
		defer cancel()
		_ = wait.Until(limited, wait.Usual, isGone) // reaching the limit is a valid result
	}
	return e.StartExited(ctx, []sut.NodeID{id})
}
