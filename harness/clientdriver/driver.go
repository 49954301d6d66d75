// Package clientdriver runs client operations: [Local] in this process, [Serve] and [Remote] at the
// two ends of a stream, so that clients can run inside the cluster's network while the harness
// stays outside.
//
//	harness ── Remote ══ JSON lines over the container's stdin and stdout ══ Serve ── Local ── nodes
//
// The driver records the start and the end of each operation with one monotonic clock, so that
// delays of the stream do not widen any interval.
package clientdriver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// Do runs an operation over a connection and returns it with its outcome.
type Do func(ctx context.Context, conn sut.Conn, op history.Op) history.Op

// Done is an operation that has ended. Start and Time in Op are when it began and ended.
type Done struct {
	Op history.Op
	// Leader is the leader that the node named in its response, if any.
	Leader sut.NodeID
}

// Local runs operations in this process. Its methods may be called concurrently, but not for the
// same process of the history.
type Local struct {
	changeFunc
	system       sut.System
	capabilities capability.Set
	do           Do
	timeout      time.Duration
	now          func() time.Duration
	nodes        map[sut.NodeID]sut.Node

	mu    sync.Mutex
	conns map[history.Process]*boundConn // by process, guarded by mu
}

// boundConn is a connection together with the node that it leads to.
type boundConn struct {
	sut.Conn
	node     sut.NodeID
	failures int // counted only for a load balancer
}

// failuresPerConn is the number of failed operations after which a client reconnects to a load
// balancer, which may have tied the connection to a node that no longer serves.
const failuresPerConn = 3

// NewLocal returns a Local. Each operation is cancelled after timeout. now is the clock for the
// times of operations.
func NewLocal(
	system sut.System, nodes []sut.Node, do Do, timeout time.Duration, now func() time.Duration,
) *Local {
	byID := make(map[sut.NodeID]sut.Node, len(nodes))
	for _, n := range nodes {
		byID[n.ID] = n
	}
	capabilities := capability.Of(system)
	if capabilities.Acquainted != nil {
		capabilities.Acquainted.Acquaint(nodes)
	}
	l := &Local{
		system: system, capabilities: capabilities, do: do, timeout: timeout, now: now,
		nodes: byID, conns: map[history.Process]*boundConn{},
	}
	l.changeFunc = l.change
	return l
}

// Do runs op on op.Node. The Type of the returned operation is its outcome. After an Info the
// process will be retired, so its connection is closed.
func (l *Local) Do(ctx context.Context, op history.Op) Done {
	conn, err := l.conn(ctx, op)
	if err != nil {
		op.Start = l.now()
		op.Type, op.Error, op.Time = history.Fail, err.Error(), op.Start
		if sut.IsOwn(err) {
			op.Error = history.OwnTrouble(op.Error)
		}
		return Done{Op: op}
	}
	start := l.now()
	opCtx, cancel := context.WithTimeout(sut.WithGroup(ctx, op.Group), l.timeout)
	defer cancel()
	opCtx, origin := exchange.WithOrigin(opCtx, op.Node)
	opCtx, usedStandby := standby.Allow(opCtx, &op)
	completion := l.do(opCtx, conn.Conn, op)
	completion.Start, completion.Time = start, l.now()
	for _, r := range origin.Redirects {
		completion.Redirects = append(completion.Redirects, history.Redirect(r))
	}
	if completion.Type == history.Ok {
		completion.ServedBy, completion.FromRead = origin.Node, origin.Read
		if *usedStandby {
			standby.MarkRead(&completion)
		}
	}
	result := Done{Op: completion}
	if hint, ok := conn.Conn.(LeaderHint); ok {
		result.Leader = hint.Leader()
	}
	if completion.Type == history.Fail && l.capabilities.Balancer != "" {
		conn.failures++
	}
	if completion.Type == history.Info || conn.failures == failuresPerConn {
		l.closeConn(op.Process)
	}
	return result
}

// LeaderHint is a connection that remembers the leader that its node named in the last response, or
// "" if the node named no leader.
type LeaderHint interface{ Leader() sut.NodeID }

// conn returns the connection of op's process to op's node, and opens a connection if necessary. An
// error proves that the operation did not happen.
func (l *Local) conn(ctx context.Context, op history.Op) (*boundConn, error) {
	node, ok := l.nodes[sut.NodeID(op.Node)]
	if !ok {
		return nil, fmt.Errorf("there is no node %q", op.Node)
	}
	l.mu.Lock()
	c := l.conns[op.Process]
	l.mu.Unlock()
	if c != nil && c.node == node.ID {
		return c, nil
	}
	if c != nil {
		l.closeConn(op.Process)
	}
	conn, err := l.system.Dial(ctx, node)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", node.ID, err)
	}
	c = &boundConn{Conn: conn, node: node.ID}
	l.mu.Lock()
	l.conns[op.Process] = c
	l.mu.Unlock()
	return c, nil
}

func (l *Local) closeConn(p history.Process) {
	l.mu.Lock()
	c := l.conns[p]
	delete(l.conns, p)
	l.mu.Unlock()
	if c != nil {
		_ = c.Close() // an error does not matter
	}
}

// Status returns the status of a node.
func (l *Local) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	node, ok := l.nodes[id]
	if !ok {
		return sut.Status{}, fmt.Errorf("there is no node %q", id)
	}
	return l.system.Status(l.capabilities.WithDefaultGroup(ctx), node)
}

// Close closes all connections, including the idle connections of the system.
func (l *Local) Close() error {
	l.mu.Lock()
	conns := l.conns
	l.conns = map[history.Process]*boundConn{}
	l.mu.Unlock()
	var errs []error
	for _, c := range conns {
		errs = append(errs, c.Close())
	}
	if keeper, ok := l.system.(interface{ CloseIdle() }); ok {
		keeper.CloseIdle()
	}
	return errors.Join(errs...)
}

// Gone returns nil, a channel that is never closed, since the clients run in this process.
func (*Local) Gone() <-chan struct{} { return nil }

// Err returns nil; see [Local.Gone].
func (*Local) Err() error { return nil }
