package doctor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster/attach"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// CheckCommands returns an error if an earlier run has left faults, or if the program of a command
// for a running cluster is missing. It runs no command. The error carries the exit code.
func CheckCommands(ctx context.Context, c *attachspec.Cluster) error {
	if err := (attach.Runtime{}).Check(ctx); err != nil {
		return err
	}
	var errs []error
	for _, action := range slices.Sorted(maps.Keys(c.Commands)) {
		for i, n := range c.Nodes {
			call := attachspec.Call{Action: action, Node: n.ID, Peer: c.Nodes[(i+1)%len(c.Nodes)].ID}
			if err := findProgram(c, call); err != nil {
				errs = append(errs, fmt.Errorf("the command %s for %s: %w", action, n.ID, err))
				break
			}
		}
	}
	if errs == nil {
		return nil
	}
	return exit.Usagef("install the program, or correct the system file", "%w", errors.Join(errs...))
}

func findProgram(c *attachspec.Cluster, call attachspec.Call) error {
	command, err := c.Commands[call.Action](call)
	if err != nil {
		return err
	}
	_, err = exec.LookPath(attachspec.Executable(c.Dir, command[0]))
	return err
}
