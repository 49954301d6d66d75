//go:build linux

package crashfs

import (
	"context"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// callerOf returns the ID of the thread that made a FUSE request. It returns 0 for the kernel's own
// requests, such as the writeback of a mapped file.
func callerOf(ctx context.Context) int {
	if caller, ok := fuse.FromContext(ctx); ok {
		return int(caller.Pid)
	}
	return 0
}

// killPollInterval is how often a blocked call checks whether its process is exiting. Polling is
// necessary because FUSE reports only the first signal during a call, which may not be the fatal
// one.
const killPollInterval = 10 * time.Millisecond

// blockCall blocks a file system call until done is closed or timeout fires. Like a call to a real
// disk, it ignores signals. But a process cannot exit until its calls have returned, so blockCall
// returns EIO if the process is killed or exiting. The program never sees that error.
func blockCall(ctx context.Context, done <-chan struct{}, timeout <-chan time.Time) syscall.Errno {
	tick := time.NewTicker(killPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return 0
		case <-timeout:
			return 0
		case <-tick.C:
			if procfs.Killed(callerOf(ctx)) {
				return syscall.EIO
			}
		}
	}
}
