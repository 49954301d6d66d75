package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// faultKeys holds the keys of a system file that define custom faults.
type faultKeys struct {
	Faults map[string]*faultSpec `json:"faults"`
}

// faultSpec describes a custom fault. Targets says which nodes it may be injected on, and Harms
// which effects it is allowed to have on them.
type faultSpec struct {
	From    yamldoc.Value
	Doc     string      `json:"doc"`
	Targets []string    `json:"targets"`
	Harms   []string    `json:"harms"`
	Inject  *actionSpec `json:"inject"`
	Verify  *actionSpec `json:"verify"` // succeeds while the fault is in effect; may be nil
	Undo    *actionSpec `json:"undo"`
}

// actionSpec is either a request to a node, or a command that runs where the clients run.
type actionSpec struct {
	opSpec
	Command []fileTemplate `json:"command"`
}

// asRequest returns nil for a command, which is not a request.
func (a *actionSpec) asRequest() *opSpec {
	if a.Command != nil {
		return nil
	}
	return &a.opSpec
}

// Fault is a fault that the file defines.
type Fault struct {
	Name, Doc string
	// Targets names the nodes that the fault may be injected on, and Harms the effects that it is
	// allowed to have. Both are copied from the file; the caller must validate them.
	Targets, Harms []string
	// Inject, Verify and Undo are task names to pass to [System.Maintain]. Verify is empty if the
	// file has no such action.
	Inject, Verify, Undo string
	// Wrong adds the position of the fault in the file to an error.
	Wrong func(error) error
}

// Faults returns the faults that the file defines, ordered by name.
func (s *System) Faults() (all []Fault) {
	for _, name := range slices.Sorted(maps.Keys(s.spec.Faults)) {
		spec := s.spec.Faults[name]
		f := Fault{Name: name, Doc: spec.Doc, Targets: spec.Targets, Harms: spec.Harms,
			Inject: faultTask(name, "inject"), Undo: faultTask(name, "undo"), Wrong: spec.From.Wrong}
		if spec.Verify != nil {
			f.Verify = faultTask(name, "verify")
		}
		all = append(all, f)
	}
	return all
}

// faultTask returns the task name under which [System.Maintain] runs an action of a fault.
func faultTask(fault, action string) string { return "faults." + fault + "." + action }

// actions returns the actions of all faults by the names of their tasks.
func (s *spec) actions() map[string]*actionSpec {
	all := map[string]*actionSpec{}
	for name, f := range s.Faults {
		if f == nil {
			continue
		}
		for key, a := range map[string]*actionSpec{
			"inject": f.Inject, "verify": f.Verify, "undo": f.Undo,
		} {
			if a != nil {
				all[faultTask(name, key)] = a
			}
		}
	}
	return all
}

// runAction carries out an action on n. If the action is a command, the error is definite (see
// [sut.Definite]) only if the command did not start.
func (s *System) runAction(ctx context.Context, n sut.Node, a *actionSpec) error {
	if a.Command == nil {
		c := s.requestConn(n)
		defer c.Close()
		_, _, err := c.do(ctx, &a.opSpec, requestData{})
		return err
	}
	argv, err := renderArgs(a.Command, s.commandNodeData(n))
	if err == nil && len(argv) == 0 {
		err = errors.New("it is empty")
	}
	if err != nil {
		return sut.Failed(sut.Own(fmt.Errorf("fill in the command: %w", err)))
	}
	output := &tail.Buffer{MaxBytes: 200}
	cmd := s.newCommand(ctx, argv)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return sut.Failed(sut.Own(fmt.Errorf("start the command: %w", err)))
	}
	if err := cmd.Wait(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("run %s: %w: %q", argv[0], err, output.String())
	}
	return nil
}

// commandNodeData returns the template data of a command on n, with the path of the client program.
func (s *System) commandNodeData(n sut.Node) nodeData {
	if s.spec.Program != nil {
		return s.newProgramConn(n).nodeData
	}
	return s.nodeDataOf(n)
}

// validateFaults checks the key faults.
func (s *spec) validateFaults(errs *validationErrors) {
	for name, f := range s.Faults {
		errs.addIf(f == nil || f.Inject == nil || f.Undo == nil, s.From.At("faults").At(name),
			"a fault needs the keys \"inject\" and \"undo\"")
	}
	for task, a := range s.actions() {
		errs.addIf(s.Maintenance[task] != nil, a.From, "the name %q is already used by a maintenance "+
			"task; rename the task", task)
		if a.Command == nil {
			errs.addIf(!s.hasPort() && a.Port == 0, a.From,
				"a request needs the port on which nodes serve clients")
			s.validateRequest(errs, &a.opSpec)
			continue
		}
		errs.addIf(len(a.Command) == 0 || len(a.protocols()) > 0 || a.Answers != nil, a.From,
			"want either a request or a command")
		s.validateTemplates(errs, nodeData{}, a.Command...)
	}
}
