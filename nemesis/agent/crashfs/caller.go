//go:build linux

package crashfs

import (
	"context"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// callerOf returns the thread that makes a call; 0 if the kernel makes it, as it does to write
// the pages of a mapped file.
func callerOf(ctx context.Context) int {
	if caller, ok := fuse.FromContext(ctx); ok {
		return int(caller.Pid)
	}
	return 0
}

// killPoll is how often a blocked call looks whether its process is ending. The kernel reports
// only the first signal during a call, which may be any signal.
const killPoll = 10 * time.Millisecond

// block lets a call wait for over or timeout. Like a call to a real disk it ignores signals. But a
// process cannot end before its calls have returned, so block returns an error if the process is
// killed or exits. The program never sees that error.
func block(ctx context.Context, over <-chan struct{}, timeout <-chan time.Time) syscall.Errno {
	tick := time.NewTicker(killPoll)
	defer tick.Stop()
	for {
		select {
		case <-over:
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
