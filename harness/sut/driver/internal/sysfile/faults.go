package sysfile

import (
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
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
	Inject  *ActionSpec `json:"inject"`
	Verify  *ActionSpec `json:"verify"` // succeeds while the fault is in effect; may be nil
	Undo    *ActionSpec `json:"undo"`
}

// ActionSpec is either a request to a node, or a command that runs where the clients run.
type ActionSpec struct {
	OpSpec
	Command []tmpl.Text `json:"command"`
}

// asRequest returns nil for a command, which is not a request.
func (a *ActionSpec) asRequest() *OpSpec {
	if a.Command != nil {
		return nil
	}
	return &a.OpSpec
}

// FaultTask returns the task name under which package driver runs an action of a fault.
func FaultTask(fault, action string) string { return "faults." + fault + "." + action }

// Actions returns the actions of all faults by the names of their tasks.
func (s *Spec) Actions() map[string]*ActionSpec {
	all := map[string]*ActionSpec{}
	for name, f := range s.Faults {
		if f == nil {
			continue
		}
		for key, a := range map[string]*ActionSpec{
			"inject": f.Inject, "verify": f.Verify, "undo": f.Undo,
		} {
			if a != nil {
				all[FaultTask(name, key)] = a
			}
		}
	}
	return all
}

// validateFaults checks the key faults.
func (s *Spec) validateFaults(errs *Errors) {
	for name, f := range s.Faults {
		errs.AddIf(f == nil || f.Inject == nil || f.Undo == nil, s.From.At("faults").At(name),
			"a fault needs the keys \"inject\" and \"undo\"")
	}
	for task, a := range s.Actions() {
		errs.AddIf(s.Maintenance[task] != nil, a.From, "the name %q is already used by a maintenance "+
			"task; rename the task", task)
		if a.Command == nil {
			errs.AddIf(!s.hasPort() && a.Port == 0, a.From,
				"a request needs the port on which nodes serve clients")
			s.validateRequest(errs, &a.OpSpec)
			continue
		}
		errs.AddIf(len(a.Command) == 0 || len(a.protocols()) > 0 || a.Answers != nil, a.From,
			"want either a request or a command")
		s.validateTemplates(errs, tmpl.NodeData{}, a.Command...)
	}
}
