// Package attach is the runtime of clusters that are already running. It starts no node, and
// injects faults with the commands of a system file.
//
// Before it injects a fault, it writes the command that heals the fault to a journal. The end of
// a run and [Heal] run all commands that are still in the journal.
package attach

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// Runtime implements [cluster.Runtime].
type Runtime struct{}

// Name implements [cluster.Runtime].
func (Runtime) Name() string { return attachspec.Runtime }

// Check returns an error if any earlier run has ended without healing its faults. That includes
// runs that seem to have tested another cluster, since two system files may have different names
// for the same nodes.
func (Runtime) Check(ctx context.Context) error {
	return forEachJournal(func(path string) error {
		j, err := openJournal(ctx, path)
		if err != nil {
			return ignoreInUse(err)
		}
		return errors.Join(j.unhealedError(leftByEarlierRun), j.close())
	})
}

// Up implements [cluster.Runtime]. It fails while another run tests the cluster.
func (r Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	description := attachspec.Of(spec.System)
	if description == nil {
		return nil, fmt.Errorf("the system %s does not describe a running cluster", spec.System.Name())
	}
	if err := r.Check(ctx); err != nil {
		return nil, err
	}
	j, err := beginJournal(ctx, spec.System.Name(), description)
	if err != nil {
		return nil, err
	}
	c := &attachedCluster{description: description, journal: j, hosts: map[sut.NodeID]*host{},
		exits: pod.NewExits()}
	c.failureCtx, c.fail = context.WithCancelCause(context.WithoutCancel(ctx))
	for _, n := range description.WithBalancer() {
		c.hosts[n.ID] = &host{cluster: c, id: n.ID}
	}
	if err := c.forEachLog(func(h *host) error { return h.streamLog(ctx, spec) }); err != nil {
		return nil, errors.Join(err, c.Down(ctx))
	}
	return c, nil
}

// attachedCluster implements [cluster.Cluster] for nodes that raftcheck did not start.
type attachedCluster struct {
	description *attachspec.Cluster // the nodes and commands from the system file
	journal     *journal
	hosts       map[sut.NodeID]*host
	exits       *pod.Exits

	// fail cancels failureCtx when a command fails or the run ends. The cause of failureCtx is the
	// first error.
	failureCtx context.Context
	fail       context.CancelCauseFunc

	downOnce sync.Once
}

func (c *attachedCluster) Nodes() (nodes []sut.Node) {
	for _, n := range c.description.WithBalancer() {
		nodes = append(nodes, sut.Node{ID: n.ID})
	}
	return nodes
}

func (c *attachedCluster) Host(id sut.NodeID) cluster.Host {
	if h := c.hosts[id]; h != nil {
		return h
	}
	return nil
}

func (c *attachedCluster) Exits() <-chan cluster.Exit { return c.exits.Channel() }

// ReportExit implements [cluster.Attached].
func (c *attachedCluster) ReportExit(x cluster.Exit) {
	if c.Err() == nil {
		c.exits.Report(x)
	}
}

// Gone implements [cluster.Attached].
func (c *attachedCluster) Gone() <-chan struct{} { return c.failureCtx.Done() }

// Err implements [cluster.Attached].
func (c *attachedCluster) Err() error { return context.Cause(c.failureCtx) }

// Fail implements [cluster.Attached].
func (c *attachedCluster) Fail(err error) { c.fail(err) }

// Maintain implements [cluster.Attached].
func (c *attachedCluster) Maintain(ctx context.Context, id sut.NodeID, task string) error {
	h, call := c.hosts[id], attachspec.Call{Action: attachspec.Action(task)}
	h.mu.Lock()
	defer h.mu.Unlock()
	// Only an action that injects a fault has an undo action.
	if c.description.Undo[call.Action] != "" {
		return h.inject(ctx, call)
	}
	return h.heal(call.Action, "")
}

// Collect implements [cluster.Cluster]. The logs are written continuously, so it only waits until
// every log command works.
func (c *attachedCluster) Collect(ctx context.Context, _ string) error {
	if c.Err() != nil {
		return nil //nolint:nilerr // already reported; waiting for logs would delay healing
	}
	return c.forEachLog(func(h *host) error { return h.stream.awaitConnection(ctx) })
}

// Down heals the faults that are left, and leaves the nodes running. If that fails, the error is an
// [attachspec.UnhealedError].
func (c *attachedCluster) Down(context.Context) (err error) {
	c.downOnce.Do(func() {
		c.fail(errors.New("the run has ended")) // no fault is injected from now on
		// Wait for the commands that are running, and keep new commands from starting.
		for _, h := range c.hosts {
			h.mu.Lock()
			defer h.mu.Unlock()
		}
		c.exits.Stop()
		err = errors.Join(c.journal.healAll(func(undo) {}),
			c.forEachLog(func(h *host) error { return h.stream.close() }), c.journal.close())
	})
	return err
}
