package described

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/tail"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Fault is a fault that the file defines.
type Fault struct {
	Name, Doc string
	// Targets names the nodes that the fault may be injected on, and Harms the effects that it is
	// allowed to have. Both are copied from the file; the caller must validate them.
	Targets, Harms []string
	// Inject, Verify and Undo are task names to pass to [System.Maintain]. Verify is empty if the
	// file has no such action.
	Inject, Verify, Undo string
	// Stops says that one of the actions is "stop".
	Stops bool
	// Actions returns the steps of one of these tasks for the node self; all lists the nodes. If a
	// task has several steps, [System.Maintain] carries out only the step whose name it gets. group is
	// the Raft group at which the fault is aimed, if any.
	Actions func(task, group string, self sut.Node, all []sut.Node) ([]action.Action, error)
	// Wrong adds the position of the fault in the file to an error.
	Wrong func(error) error
}

// Faults returns the faults that the file defines, ordered by name.
func (s *System) Faults() (all []Fault) {
	for _, name := range slices.Sorted(maps.Keys(s.spec.Faults)) {
		spec := s.spec.Faults[name]
		f := Fault{Name: name, Doc: spec.Doc, Targets: spec.Targets, Harms: spec.Harms,
			Inject: sysfile.FaultTask(name, "inject"), Undo: sysfile.FaultTask(name, "undo"),
			Stops: spec.Stops(), Wrong: spec.From.Wrong}
		f.Actions = func(task, group string, self sut.Node, all []sut.Node) ([]action.Action, error) {
			key := strings.TrimPrefix(task, sysfile.FaultTask(name, ""))
			data := s.layout.nodeDataIn(self, all)
			data.Group = group
			return s.spec.RenderActions(name, key, data)
		}
		if len(spec.Verify) > 0 {
			f.Verify = sysfile.FaultTask(name, "verify")
		}
		all = append(all, f)
	}
	return all
}

// runAction carries out an action on n. If the action is a command, the error is definite (see
// [sut.Definite]) only if the command did not start.
func (s *System) runAction(ctx context.Context, n sut.Node, a *sysfile.ActionSpec) error {
	if a.Kind() != action.Task {
		return sut.Failed(sut.Own(errors.New("only the node's runtime can carry out this action")))
	}
	if a.Command == nil {
		return s.requests.send(ctx, n, &a.OpSpec, tmpl.RequestData{}).err
	}
	data := s.layout.commandData(n)
	data.Group = sut.GroupFrom(ctx)
	argv, err := tmpl.RenderArgs(a.Command, data)
	if err == nil && len(argv) == 0 {
		err = errors.New("it is empty")
	}
	if err != nil {
		return sut.Failed(sut.Own(fmt.Errorf("fill in the command: %w", err)))
	}
	output := &tail.Buffer{MaxBytes: 200}
	cmd := s.launcher.Command(ctx, argv)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return sut.Failed(sut.Own(fmt.Errorf("start the command: %w", err)))
	}
	if err := cmd.Wait(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("run %s: %w: %q", argv[0], err, output.String())
	}
	return nil
}
