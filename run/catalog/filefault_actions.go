package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// run carries out the actions of a task (inject, verify or undo) on a node, until one fails. The
// error is [sut.Definite] only if no action had an effect.
func (in *injection) run(ctx context.Context, id sut.NodeID, task string) error {
	members, all := in.env.Cluster.Nodes(), cluster.AllNodes(in.env.Cluster)
	self := all[slices.IndexFunc(all, func(n sut.Node) bool { return n.ID == id })]
	if slices.Contains(members, self) { // templates see the same nodes as in the node's command
		all = members
	}
	actions, err := in.spec.Actions(task, sut.GroupFrom(ctx), self, all)
	if err != nil {
		return sut.Failed(err)
	}
	for i, a := range actions {
		err := in.act(ctx, id, task, a)
		if err == nil {
			continue
		}
		switch {
		case i == 0:
			return err
		case a.Offline && a.Kind != action.Start:
			failure := a.Name + ": " + err.Error()
			if in.env.Note != nil {
				in.env.Note(action.DataInDoubt, id, map[string]string{"error": failure})
			}
			in.inDoubt[id] = errors.New(failure + "; the node's data may be partly changed")
			return in.inDoubt[id]
		default:
			return errors.New(a.Name + ": " + err.Error()) // not wrapped: err may be definite
		}
	}
	return nil
}

// act carries out one action of a task. To undo a fault in a running node, it first starts the
// processes that have exited, since the fault may outlast a process.
func (in *injection) act(ctx context.Context, id sut.NodeID, task string, a action.Action) error {
	needsRunningNode := !a.Offline && a.Kind != action.Stop
	try := func(ctx context.Context) error {
		if task == in.spec.Undo && needsRunningNode {
			if err := in.restartExited(ctx); err != nil {
				return err
			}
		}
		if a.Kind != action.Task {
			return in.env.Act(ctx, id, a)
		}
		// A cluster that was already running records each undo action in a journal.
		if attached, ok := in.env.Cluster.(cluster.Attached); ok && task != in.spec.Verify {
			return attached.Maintain(ctx, id, a.Name)
		}
		return in.env.Admin.Maintain(ctx, id, a.Name)
	}
	if task == in.spec.Undo && a.Kind == action.Task {
		return in.retry(ctx, undoLimit, try)
	}
	return try(ctx)
}

// clearDoubt returns an error if a node does not respond after a failed action on its data. The
// fault then stays unhealed, so that the checkers do not blame the store.
func (in *injection) clearDoubt(ctx context.Context, id sut.NodeID) error {
	if in.inDoubt[id] == nil {
		return nil
	}
	return in.retry(ctx, undoLimit, func(ctx context.Context) error {
		if _, err := in.env.Admin.Status(ctx, id); err != nil {
			return fmt.Errorf("the node does not respond after %w", in.inDoubt[id])
		}
		return nil
	})
}
