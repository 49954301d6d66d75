package agent

import (
	"context"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/proc"
)

// reapOrphans reaps orphaned processes if the agent is process 1, until ctx ends: otherwise a node
// that forks would fill the process table of its pod. It waits for each zombie by its PID, never
// for any child, so that it does not consume events of traced threads.
func reapOrphans(ctx context.Context) {
	self := os.Getpid()
	if self != 1 {
		return
	}
	children := make(chan os.Signal, 1)
	signal.Notify(children, unix.SIGCHLD)
	defer signal.Stop(children)
	for {
		if all, err := proc.List(self); err == nil {
			for _, st := range all {
				if st.Parent == self && st.Dead() {
					// An error means that the process is already gone.
					_, _ = unix.Wait4(st.PID, nil, unix.WNOHANG, nil)
				}
			}
		}
		select {
		case <-children:
		case <-ctx.Done():
			return
		}
	}
}
