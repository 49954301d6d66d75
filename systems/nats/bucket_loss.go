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

// lossDetector tracks the nodes that say that a bucket does not exist. The zero value is ready to
// use, and its methods may be called concurrently.
type lossDetector struct {
	mu sync.Mutex
	// streaks is a pointer because a map field would make [System] incomparable, which would break the
	// released API.
	streaks *map[readTarget]notFoundStreak
}

// readTarget is a bucket as seen through one node.
type readTarget struct {
	node   string
	bucket bucket
}

// notFoundStreak is a series of consecutive "stream not found" responses from one target.
type notFoundStreak struct {
	since time.Time
	count int
}

// recordRead records err, the result of a read on a node, and reports whether the bucket already
// counted as lost when the read was sent.
func (d *lossDetector) recordRead(target readTarget, sentAt time.Time, err error) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.streaks == nil {
		d.streaks = &map[readTarget]notFoundStreak{}
	}
	streaks := *d.streaks
	if !hasCode(err, noStream) {
		delete(streaks, target)
		return false
	}
	streak, ok := streaks[target]
	if !ok {
		streak.since = time.Now()
	}
	streak.count++
	streaks[target] = streak
	return streak.count >= lostAfterReads && sentAt.Sub(streak.since) >= lostAfter
}
