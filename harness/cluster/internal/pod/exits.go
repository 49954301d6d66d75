package pod

import (
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

// exitBuffer is the size of the channel's buffer: more exits than a run has.
const exitBuffer = 4096

// exits sends the exits of nodes to a channel.
type exits struct {
	mu      sync.Mutex // guards stopped, and prevents sends to a closed channel
	stopped bool
	out     chan cluster.Exit
}

// report sends an exit. If the buffer is full, it drops the oldest exit.
func (e *exits) report(x cluster.Exit) {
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

// stop closes the channel. It is idempotent.
func (e *exits) stop() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.stopped {
		e.stopped = true
		close(e.out)
	}
}
