package procfs

import (
	"context"
	"time"

	"golang.org/x/sys/unix"
)

// Sleep waits for d. It returns false if ctx ended first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d < time.Millisecond {
		SleepBriefly(d)
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// SleepBriefly waits for less than a millisecond. A Go timer would take a whole millisecond in an
// idle program.
func SleepBriefly(d time.Duration) {
	t := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&t, nil) // a signal may end it early
}
