package pod

import (
	"errors"
	"fmt"
	"io"
	"os/exec"

	"github.com/raftcheck/raftcheck/internal/host/process"
)

// ReaperStopLine is the line that tells a reaper that the harness has removed the run itself.
const ReaperStopLine = "done"

// Reaper is the harness's connection to a reaper: a process or container that removes the run
// if the harness dies. The reaper detects that by the end of its input.
type Reaper struct {
	// Input is the reaper's standard input.
	Input io.Writer
	// Close closes Input and waits until the reaper has exited.
	Close func() error
	// PID is the reaper's process ID, or 0 for a container.
	PID int
}

// StartReaper starts cmd as a reaper. It runs in its own session, so that Ctrl-C does not end
// it.
func StartReaper(cmd *exec.Cmd) (*Reaper, error) {
	cmd.SysProcAttr = process.Detached()
	pipe, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the reaper: %w", err)
	}
	return &Reaper{Input: pipe, PID: cmd.Process.Pid,
		Close: func() error { return errors.Join(pipe.Close(), cmd.Wait()) }}, nil
}

// Stop ends the reaper. It must be called after everything else has been removed.
func (r *Reaper) Stop() error {
	_, err := fmt.Fprintln(r.Input, ReaperStopLine)
	if err := errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("stop the reaper: %w", err)
	}
	return nil
}
