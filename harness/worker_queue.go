package harness

import "time"

// refusedPause throttles refused workers: those that are pinned to a node which rejects requests
// because another node leads. While other workers are served, refused workers together get one
// operation per refusedPause. Rejections are quick, so these workers would otherwise consume most
// of the operations.
const refusedPause = 20 * time.Millisecond

// servedPerRefused is the number of operations that go to other free workers after each operation
// of a refused worker. It matters at low rates, where operations are more than refusedPause apart
// anyway.
const servedPerRefused = 3

// workerQueue holds the workers that have no operation. Workers whose node refused them wait in a
// queue of their own, so that they can be throttled.
type workerQueue struct {
	total int // the number of workers, including busy workers
	// served holds the free workers that are not throttled.
	served      []int
	refused     []int         // workers that stay with a node that refused them
	nextRefused time.Duration // when the next refused worker may get an operation
	servedTurns int           // operations that served workers get before the next refused worker
}

// add puts a worker at the end of a queue.
func (q *workerQueue) add(i int, refused bool) {
	if refused {
		q.refused = append(q.refused, i)
	} else {
		q.served = append(q.served, i)
	}
}

// first returns the worker that gets the next operation. If no worker is available, it returns -1
// and the time at which to ask again.
func (q *workerQueue) first(now time.Duration) (worker int, at time.Duration) {
	switch {
	case len(q.served) > 0 && q.servedTurns > 0:
		return q.served[0], now
	case len(q.refused) > 0 && (now >= q.nextRefused || len(q.refused) == q.total):
		return q.refused[0], now
	case len(q.served) > 0:
		return q.served[0], now
	case len(q.refused) > 0:
		return -1, q.nextRefused
	}
	return -1, 1<<63 - 1 // all workers are busy, so only a result can free a worker
}

// take removes a worker that [workerQueue.first] returned from its queue.
func (q *workerQueue) take(i int, now time.Duration) {
	if len(q.refused) > 0 && q.refused[0] == i {
		q.refused, q.nextRefused, q.servedTurns = q.refused[1:], now+refusedPause, servedPerRefused
		return
	}
	q.served, q.servedTurns = q.served[1:], max(q.servedTurns-1, 0)
}
