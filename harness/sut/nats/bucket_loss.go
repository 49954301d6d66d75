package nats

import (
	"sync"
	"time"
)

// NATS responds "stream not found" if the bucket is lost, but also briefly while a server shuts
// down or a new JetStream leader applies its log. So the bucket counts as lost only after a node
// has given this response to at least lostAfterReads consecutive reads, over at least lostAfter.
const (
	lostAfter      = 10 * time.Second
	lostAfterReads = 5
)

// lossDetector tracks the nodes that say that the bucket does not exist. The zero value is ready to
// use, and its methods may be called concurrently.
type lossDetector struct {
	mu sync.Mutex
	// byNode is a pointer because a map field would make [System] incomparable, which would break the
	// released API.
	byNode *map[string]notFoundStreak
}

// notFoundStreak is a series of consecutive "stream not found" responses from one node.
type notFoundStreak struct {
	since time.Time
	count int
}

// recordRead records err, the result of a read on a node, and reports whether the bucket already
// counted as lost when the read was sent.
func (d *lossDetector) recordRead(node string, sentAt time.Time, err error) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byNode == nil {
		d.byNode = &map[string]notFoundStreak{}
	}
	byNode := *d.byNode
	if !hasCode(err, noStream) {
		delete(byNode, node)
		return false
	}
	streak, ok := byNode[node]
	if !ok {
		streak.since = time.Now()
	}
	streak.count++
	byNode[node] = streak
	return streak.count >= lostAfterReads && sentAt.Sub(streak.since) >= lostAfter
}
