package pod

import (
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

// exitBuffer is the size of the channel's buffer: more exits than a run has.
const exitBuffer = 4096

// Exits sends the exits of nodes to a channel.
type Exits struct {
	mu      sync.Mutex // guards stopped, and prevents sends to a closed channel
	stopped bool
	out     chan cluster.Exit
}

// NewExits returns Exits with an open channel.
func NewExits() *Exits { return &Exits{out: make(chan cluster.Exit, exitBuffer)} }

// Channel returns the channel for [cluster.Cluster.Exits].
func (e *Exits) Channel() <-chan cluster.Exit { return e.out }

// Report sends an exit. If the buffer is full, it drops the oldest exit.
func (e *Exits) Report(x cluster.Exit) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for !e.stopped {
		select {
		case e.out <- x:
			return
		default:
		}
		select {
		case <-e.out:
		default:
		}
	}
}

// Stop closes the channel. It is idempotent.
func (e *Exits) Stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.stopped {
		e.stopped = true
		close(e.out)
	}
}
