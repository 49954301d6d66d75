// Package wait sleeps and polls until a context ends.
package wait

import (
	"context"
	"time"
)

// Interval is the longest pause between two polls during the first second of a wait.
const Interval = 20 * time.Millisecond

// Until calls done until it returns true, and returns an error if ctx ends first. The pause between
// two calls starts at first and doubles, up to [Interval] or a fiftieth of the time waited so far,
// whichever is longer. Long waits poll less often because each request takes CPU time from a node
// that is still booting.
func Until(ctx context.Context, first time.Duration, done func() bool) error {
	began := time.Now()
	for pause := first; !done(); pause = min(2*pause, max(Interval, time.Since(began)/50)) {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
	}
	return nil
}

// Sleep returns after d, or when ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
