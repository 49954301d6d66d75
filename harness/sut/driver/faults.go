package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// faultKeys holds the keys of a file for the user's own faults.
type faultKeys struct {
	Faults map[string]*faultSpec `json:"faults"`
}

// faultSpec describes a fault of the user.
type faultSpec struct {
	From    document.Value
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
	Command []text `json:"command"`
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
	// Targets and Harms are as the file has them. The caller must check the names.
	Targets, Harms []string
	// Inject, Verify and Undo are the tasks with which [System.Maintain] acts on a node. Verify is
	// empty if the file has no such action.
	Inject, Verify, Undo string
	// Wrong adds the position of the fault in the file to an error.
	Wrong func(error) error
}

// Faults returns the faults that the file defines, ordered by name.
func (s *System) Faults() (all []Fault) {
	for _, name := range slices.Sorted(maps.Keys(s.spec.Faults)) {
		spec := s.spec.Faults[name]
		f := Fault{Name: name, Doc: spec.Doc, Targets: spec.Targets, Harms: spec.Harms,
			Inject: taskOf(name, "inject"), Undo: taskOf(name, "undo"), Wrong: spec.From.Wrong}
		if spec.Verify != nil {
			f.Verify = taskOf(name, "verify")
		}
		all = append(all, f)
	}
	return all
}

func taskOf(fault, action string) string { return "faults." + fault + "." + action }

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
				all[taskOf(name, key)] = a
			}
		}
	}
	return all
}

// act carries out an action on n. The error of a command is definite only if it did not start.
func (s *System) act(ctx context.Context, n sut.Node, a *actionSpec) error {
	if a.Command == nil {
		c := s.requestConn(n)
		defer c.Close()
		_, _, err := c.do(ctx, &a.opSpec, question{})
		return err
	}
	argv, err := fillAll(a.Command, s.commandPlace(n))
	if err == nil && len(argv) == 0 {
		err = errors.New("it is empty")
	}
	if err != nil {
		return sut.Failed(sut.Own(fmt.Errorf("fill in the command: %w", err)))
	}
	output := &tail.Buffer{Size: 200}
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

// commandPlace returns the template data of a command on n, with the path of the client program.
func (s *System) commandPlace(n sut.Node) place {
	if s.spec.Program != nil {
		return s.program(n).at
	}
	return s.placeOf(n)
}

// validateFaults checks the key faults.
func (s *spec) validateFaults(wrong *mistakes) {
	for name, f := range s.Faults {
		wrong.add(f == nil || f.Inject == nil || f.Undo == nil, s.From.At("faults").At(name),
			"a fault needs the keys \"inject\" and \"undo\"")
	}
	for task, a := range s.actions() {
		wrong.add(s.Maintenance[task] != nil, a.From, "the name %q is already used by a maintenance "+
			"task; rename the task", task)
		if a.Command == nil {
			wrong.add(!s.hasPort() && a.Port == 0, a.From,
				"a request needs the port on which nodes serve clients")
			s.validateRequest(wrong, &a.opSpec)
			continue
		}
		wrong.add(len(a.Command) == 0 || len(a.protocols()) > 0 || a.Answers != nil, a.From,
			"want either a request or a command")
		s.validateTemplates(wrong, place{}, a.Command...)
	}
}
