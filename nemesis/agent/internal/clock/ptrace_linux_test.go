//go:build amd64 || arm64

package clock

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

// While the agent waits for a traced thread, it can signal no process of the node.
func TestWaitEndsWhenTheProcessIsKilled(t *testing.T) {
	v := newVictim(t)
	v.killed = true
	_, err := withTracee(t.Context(), v.key.PID, false, nil, func(traced *tracee) error {
		if err := v.cmd.Process.Kill(); err != nil {
			return err
		}
		_, err := traced.wait(traced.pid)
		return err
	})
	if !errors.Is(err, unix.ESRCH) {
		t.Errorf("got %v, want %v", err, unix.ESRCH)
	}
}
