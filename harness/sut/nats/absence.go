package nats

import (
	"sync"
	"time"
)

// NATS also answers "stream not found" for a short time while a server shuts down, or while a new
// leader of JetStream applies its log. The bucket counts as gone only after a node has given no
// other response for goneAfter, and to at least goneAnswers reads.
const (
	goneAfter   = 10 * time.Second
	goneAnswers = 5
)

// absences tracks the nodes that say that the bucket does not exist. The zero value is ready to
// use, and its methods may be called concurrently.
type absences struct {
	mu sync.Mutex
	// byNode is a pointer so that [System] stays comparable, as it was released.
	byNode *map[string]absence
}

// absence is a series of responses that the bucket does not exist.
type absence struct {
	since   time.Time
	answers int
}

// isGone records how a read on a node ended, and reports whether the bucket was already gone when
// the read was sent.
func (a *absences) isGone(node string, asked time.Time, err error) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byNode == nil {
		a.byNode = &map[string]absence{}
	}
	byNode := *a.byNode
	if !hasCode(err, noStream) {
		delete(byNode, node)
		return false
	}
	series, ok := byNode[node]
	if !ok {
		series.since = time.Now()
	}
	series.answers++
	byNode[node] = series
	return series.answers >= goneAnswers && asked.Sub(series.since) >= goneAfter
}
