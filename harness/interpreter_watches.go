package harness

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// maxWatchesPerNode bounds the watches that listen to the same node.
const maxWatchesPerNode = 8

// listeners are dedicated workers for watch operations. Ordinary workers are unsuitable for two
// reasons. A watch lasts a second or more, and would hold up their other operations. And at a node
// that is cut off they are all blocked in writes, so that node would get no watches.
type listeners struct {
	workers map[string][]int // by node
	turn    int              // counts the watches, which go to each member in turn
}

// startWatch gives a watch to a listener. A watch that names no node goes to the next member in
// turn. Such a watch is skipped if that member already has maxWatchesPerNode, or if the work phase
// is over: it would only delay the final reads, which include their own watches.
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
