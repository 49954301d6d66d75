package fake

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// In virtual time, calls that are made at the same instant run in an order that the scheduler
// chooses, and that order can decide who leads or what a client reads. So the store delays such
// calls by multiples of these steps. The steps are different primes, so that calls of different
// kinds do not coincide either.
const (
	faultStep   = 10007 * time.Nanosecond // faults that hit several nodes at once
	statusStep  = 10009 * time.Nanosecond // status requests to all nodes
	backlogStep = 10037 * time.Nanosecond // requests that waited for a stopped node
)

// lockForFault waits for the node's turn and locks the store. The returned function unlocks the
// store and sleeps briefly, so that an exit of the node is recorded before the fault returns.
func (n *node) lockForFault(ctx context.Context) (unlock func()) {
	awaitTurn(ctx, n.Node, faultStep)
	n.store.mu.Lock()
	return func() {
		n.store.mu.Unlock()
		wait.Sleep(ctx, time.Nanosecond)
	}
}

// awaitTurn sleeps for one step on n1, for two steps on n2, and so on.
func awaitTurn(ctx context.Context, n sut.Node, step time.Duration) {
	var number time.Duration
	if addr := n.Addr.AsSlice(); len(addr) > 0 {
		number = time.Duration(addr[len(addr)-1])
	}
	wait.Sleep(ctx, number*step)
}
