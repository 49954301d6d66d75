package apirun

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// quietTime decides when the state of a store stops changing after its last write. Two checkpoints
// can only be compared if the first comes later than that.
type quietTime struct {
	// settle is how long the state may change by itself: [api.Description.Settle], or what this run
	// has seen.
	settle time.Duration
	// suspects has the reads that changed between two checkpoints. Before a fault is blamed, later
	// checkpoints watch whether they also change without one: the next, and the last of the run.
	// lifetime is the longest time after which an object could have expired then.
	suspects   []string
	lifetime   time.Duration
	wasWatched bool
	// The latest write with an unknown outcome began at heldFrom. It may have been held up until
	// heldUntil, when it ended or, if metFault is set, when its fault will.
	heldFrom, heldUntil time.Duration
	metFault            bool
}

// Completed takes note of a completed operation, which began at the time began.
func (c *requests) Completed(done *history.Op, began time.Duration) {
	result, _ := api.ResultOf(done)
	c.comparer.Learn(done, result, len(c.upgraded) > 0)
	q := &c.quiet
	switch {
	case done.OnlyReads():
	case done.Type == history.Info:
		q.heldFrom, q.heldUntil, q.metFault = began, done.Time, !c.State().IsFaultFree
	case done.Type == history.Ok:
		c.acceptance.add(result, began)
		// The client's next operation goes to the leader, which has to refuse the write too.
		leader := c.State().Leader
		viaFollower := leader != "" && done.Node != leader
		if c.HasOneClient && result.Refused && done.F == api.Write && viaFollower {
			c.API.Repeat(result.Request)
		}
	}
}

// healed takes note of a heal.
func (q *quietTime) healed(at time.Duration) {
	if q.metFault {
		q.heldUntil, q.metFault = at, false
	}
}

// awaitQuiet waits until the state should no longer change, if a later checkpoint may be compared
// with this one.
func (c *requests) awaitQuiet(ctx context.Context) error {
	q := &c.quiet
	end := max(c.State().LastWrite+q.settle, timing.LandsBy(q.heldFrom, q.heldUntil))
	if !c.holdsWrites && c.Client == nil || c.Now() >= end {
		return nil
	}
	c.Stopwatch.Doing(timing.Waiting(end-c.Now(), "late writes and the store's background work"))
	return c.RepeatUntil(ctx, end, func() bool { return false })
}

// watchTime returns how long a checkpoint watches a read for changes, although its replies agree.
func (c *requests) watchTime(read *repeatedRead, followsWrites bool) time.Duration {
	q := &c.quiet
	switch {
	case c.IsTrial || !followsWrites:
		return 0
	case read.Drift > q.settle: // more objects may expire, but none that is older than the run
		return min(max(q.lifetime, c.lastWrite-c.workBegan), c.stallLimit())
	case slices.Contains(q.suspects, read.Name) && (!q.wasWatched || c.State().Healed):
		return q.lifetime
	}
	return 0
}

// settleMargin is added to the time for which a response was seen to change by itself.
const settleMargin = time.Second

// updateQuietTime learns from the reads of a checkpoint.
func (c *requests) updateQuietTime(reads []*repeatedRead, followsWrites bool) {
	q := &c.quiet
	q.wasWatched = q.wasWatched || followsWrites && q.suspects != nil
	for _, read := range reads {
		_, isProved := c.Proofs.Wait(read.Name, read.Across.Fields, c.API.Sent(), 0)
		switch {
		case !read.isDecided:
		case read.Drift > q.settle:
			q.settle, q.suspects = read.Drift+settleMargin, nil
		case read.Across.Differs() && !isProved && !slices.Contains(q.suspects, read.Name):
			q.suspects = append(q.suspects, read.Name)
			q.lifetime = min(read.changedAt-c.workBegan, c.stallLimit())
		}
	}
}
