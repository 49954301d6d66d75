package agent

import (
	"context"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// reapOrphans reaps orphaned processes if the agent is process 1, until ctx ends: otherwise a node
// that forks would fill the process table of its pod.
func reapOrphans(ctx context.Context) {
	if os.Getpid() != 1 {
		return
	}
	children := make(chan os.Signal, 1)
	signal.Notify(children, unix.SIGCHLD)
	defer signal.Stop(children)
	for {
		reapZombies()
		select {
		case <-children:
		case <-ctx.Done():
			return
		}
	}
}

// reapZombies reaps the children that have ended. It waits for each by its PID, never for any
// child, so that it does not consume events of traced threads.
func reapZombies() {
	self := os.Getpid()
	all, _ := procfs.List(self) // the next call may succeed
	for _, st := range all {
		if st.Parent == self && st.Dead() {
			_, _ = unix.Wait4(st.PID, nil, unix.WNOHANG, nil) // it may be gone already
		}
	}
}
