// Package attach is the runtime of clusters that are already running. It starts no node, and
// injects faults with the commands of a system file.
//
// Before it injects a fault, it writes the command that heals the fault to a journal. The end of
// a run and [Cleanup] run all commands that are still in the journal.
//
// This package is a part of raftcheck itself, and other programs should not use it.
package attach

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// Runtime implements [cluster.Runtime].
type Runtime struct{}

// Name implements [cluster.Runtime].
func (Runtime) Name() string { return attachspec.Runtime }

// Check returns an error if a run has ended without healing its faults. The cluster of that run
// does not matter, since two system files may have different names for the same nodes.
func (Runtime) Check(ctx context.Context) error {
	return forAbandonedJournals(ctx, func(j *journal) error {
		return j.unhealed(leftByEarlierRun)
	})
}

// Up implements [cluster.Runtime]. It fails while another run tests the cluster.
func (r Runtime) Up(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	described := attachspec.Of(spec.System)
	if described == nil {
		return nil, fmt.Errorf("the system %s does not describe a running cluster", spec.System.Name())
	}
	if err := r.Check(ctx); err != nil {
		return nil, err
	}
	j, err := beginJournal(ctx, spec.System.Name(), described)
	if err != nil {
		return nil, err
	}
	c := &running{described: described, journal: j, hosts: map[sut.NodeID]*host{},
		exits: pod.NewExits()}
	c.failure, c.fail = context.WithCancelCause(context.WithoutCancel(ctx))
	for _, n := range described.WithBalancer() {
		c.hosts[n.ID] = &host{cluster: c, id: n.ID}
	}
	if err := c.forLogs(func(h *host) error { return h.streamLog(ctx, spec) }); err != nil {
		return nil, errors.Join(err, c.Down(ctx))
	}
	return c, nil
}

// running implements [cluster.Cluster].
type running struct {
	described *attachspec.Cluster
	journal   *journal
	hosts     map[sut.NodeID]*host
	exits     *pod.Exits

	// failure ends with the error of the first command that fails.
	failure context.Context
	fail    context.CancelCauseFunc

	down sync.Once
}

func (c *running) Nodes() (nodes []sut.Node) {
	for _, n := range c.described.WithBalancer() {
		nodes = append(nodes, sut.Node{ID: n.ID})
	}
	return nodes
}

func (c *running) Host(id sut.NodeID) cluster.Host {
	if h := c.hosts[id]; h != nil {
		return h
	}
	return nil
}

func (c *running) Exits() <-chan cluster.Exit { return c.exits.Channel() }

// ReportExit passes on the exit of a node, unless the run has ended.
func (c *running) ReportExit(x cluster.Exit) {
	if c.Err() == nil {
		c.exits.Report(x)
	}
}

// Gone returns a channel that is closed when a command has failed, which ends the run.
func (c *running) Gone() <-chan struct{} { return c.failure.Done() }

// Err returns the error of that command.
func (c *running) Err() error { return context.Cause(c.failure) }

// Fail ends the run because a command has succeeded without having its effect.
func (c *running) Fail(err error) { c.fail(err) }

// Maintain injects or heals a custom fault of the system file. task is an [attachspec.Action].
func (c *running) Maintain(ctx context.Context, id sut.NodeID, task string) error {
	h, call := c.hosts[id], attachspec.Call{Action: attachspec.Action(task)}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c.described.Undo[call.Action] != "" {
		return h.inject(ctx, call)
	}
	return h.heal(call.Action, "")
}

func (c *running) Collect(ctx context.Context, _ string) error {
	if c.Err() != nil {
		return nil //nolint:nilerr // the run has reported that error, and must be healed soon
	}
	return c.forLogs(func(h *host) error { return h.stream.awaitConnection(ctx) })
}

// Down heals the faults that are left, and leaves the nodes running. If that fails, the error is an
// [attachspec.UnhealedError].
func (c *running) Down(context.Context) (err error) {
	c.down.Do(func() {
		c.fail(errors.New("the run has ended")) // no fault is injected from now on
		for _, h := range c.hosts {
			h.mu.Lock()
			defer h.mu.Unlock()
		}
		c.exits.Stop()
		err = errors.Join(c.journal.healAll(func(undo) {}),
			c.forLogs(func(h *host) error { return h.stream.close() }), c.journal.close())
	})
	return err
}
