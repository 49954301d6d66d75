package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// maxWatchesPerNode bounds the watches that listen to the same node.
const maxWatchesPerNode = 8

// listeners are the workers that carry out watches. A watch listens for a second or more, so it
// would keep a client from its other operations. And a node that is cut off would get no watches,
// since its clients wait for their writes.
type listeners struct {
	workers map[string][]int // by node
	turn    int              // counts the watches, which go to each member in turn
}

// startWatch gives a watch to a listener. It skips the watch if its node has enough of them, or if
// it would only delay the final reads, which have watches of their own.
func (in *interpreter) startWatch(gen generator.Generator, op history.Op, now time.Duration) error {
	l, node := &in.listeners, op.Node
	if node == "" {
		l.turn++
		node = string(in.serving[l.turn%len(in.serving)].ID)
		if in.workEnds == 0 || in.countBusy(l.workers[node]) >= maxWatchesPerNode {
			skip(gen, op, now)
			return nil
		}
	}
	op.Node = node
	return in.dispatch(in.extraWorker(l.workers, node), op, now)
}

// countBusy returns how many of the workers have an operation.
func (in *interpreter) countBusy(workers []int) (n int) {
	for _, i := range workers {
		if in.workers[i].busy {
			n++
		}
	}
	return n
}
