package harness

import "time"

// refusedPause is the time between two operations of workers whose node refused them and named
// another leader, while other workers are served. Refusals are quick: without a pause such nodes
// would get most of the operations.
const refusedPause = 20 * time.Millisecond

// idle holds the workers without an operation, in two queues.
type idle struct {
	all     int // all workers, busy ones too
	served  []int
	refused []int         // their node refused them, and they stay with it
	again   time.Duration // when one of them may get the next operation
}

// add puts a worker at the end of a queue.
func (q *idle) add(i int, refused bool) {
	if refused {
		q.refused = append(q.refused, i)
	} else {
		q.served = append(q.served, i)
	}
}

// first returns the worker that gets the next operation, or -1 and the time when there may be one.
func (q *idle) first(now time.Duration) (worker int, at time.Duration) {
	switch {
	case len(q.refused) > 0 && (now >= q.again || len(q.refused) == q.all):
		return q.refused[0], now
	case len(q.served) > 0:
		return q.served[0], now
	case len(q.refused) > 0:
		return -1, q.again
	}
	return -1, 1<<63 - 1
}

// take removes a worker that [idle.first] returned from its queue.
func (q *idle) take(i int, now time.Duration) {
	if len(q.refused) > 0 && q.refused[0] == i {
		q.refused, q.again = q.refused[1:], now+refusedPause
		return
	}
	q.served = q.served[1:]
}
