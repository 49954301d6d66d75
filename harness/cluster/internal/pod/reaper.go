package pod

import (
	"errors"
	"fmt"
	"io"
	"os/exec"

	"github.com/raftcheck/raftcheck/internal/host/process"
)

// Dismissal is the line that tells a guardian that the harness has removed the run itself.
const Dismissal = "done"

// Guardian is the harness's connection to a guardian: a process or container that removes the run
// if the harness dies. The guardian detects that by the end of its input.
type Guardian struct {
	// Input is the guardian's standard input.
	Input io.Writer
	// Close closes Input and waits until the guardian has exited.
	Close func() error
	// PID is the guardian's process ID, or 0 for a container.
	PID int
}

// StartGuardian starts cmd as a guardian. It runs in its own session, so that Ctrl-C does not end
// it.
func StartGuardian(cmd *exec.Cmd) (*Guardian, error) {
	cmd.SysProcAttr = process.Detached()
	pipe, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the reaper: %w", err)
	}
	return &Guardian{Input: pipe, PID: cmd.Process.Pid,
		Close: func() error { return errors.Join(pipe.Close(), cmd.Wait()) }}, nil
}

// Stop ends the guardian. It must be called after everything else has been removed.
func (g *Guardian) Stop() error {
	_, err := fmt.Fprintln(g.Input, Dismissal)
	if err := errors.Join(err, g.Close()); err != nil {
		return fmt.Errorf("stop the reaper: %w", err)
	}
	return nil
}
