package sysfile

import (
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// faultKeys holds the keys of a system file that define custom faults.
type faultKeys struct {
	Faults map[string]*faultSpec `json:"faults"`
}

// faultSpec describes a custom fault. Targets says which nodes it may be injected on, and Harms
// which effects it is allowed to have on them.
type faultSpec struct {
	From    yamldoc.Value
	Doc     string       `json:"doc"`
	Targets []string     `json:"targets"`
	Harms   []string     `json:"harms"`
	Inject  []ActionSpec `json:"inject"`
	Verify  []ActionSpec `json:"verify"` // succeeds while the fault is in effect; may be nil
	Undo    []ActionSpec `json:"undo"`
}

// lists returns the lists of actions by their keys.
func (f *faultSpec) lists() map[string][]ActionSpec {
	return map[string][]ActionSpec{"inject": f.Inject, "verify": f.Verify, "undo": f.Undo}
}

// ActionSpec is a request to a node, a command that runs where the clients run, or something that
// an operator does inside the node.
type ActionSpec struct {
	OpSpec
	Command []tmpl.Text `json:"command"`
	Exec    []tmpl.Text `json:"exec"`
	Signal  string      `json:"signal"`
	Stop    string      `json:"stop"`
	Start   startSpec   `json:"start"`
}

// asRequest returns nil for an action that is not a request.
func (a *ActionSpec) asRequest() *OpSpec {
	if a.kinds() != nil {
		return nil
	}
	return &a.OpSpec
}

// FaultTask returns the task name under which package driver runs an action of a fault.
func FaultTask(fault, action string) string { return "faults." + fault + "." + action }

// actionTask is [FaultTask] for action i of a list. The first action has the name of its list.
func actionTask(fault, key string, i int) string {
	if i > 0 {
		key += "." + strconv.Itoa(i+1)
	}
	return FaultTask(fault, key)
}

// Actions returns the actions of all faults by the names of their tasks.
func (s *Spec) Actions() map[string]*ActionSpec {
	all := map[string]*ActionSpec{}
	for name, f := range s.Faults {
		if f == nil {
			continue
		}
		for key, list := range f.lists() {
			for i := range list {
				all[actionTask(name, key, i)] = &list[i]
			}
		}
	}
	return all
}

// validateFaults checks the key faults.
func (s *Spec) validateFaults(errs *Errors) {
	for name, f := range s.Faults {
		errs.AddIf(f == nil || len(f.Inject) == 0 || f.Undo == nil, s.From.At("faults").At(name),
			`a fault needs the keys "inject" and "undo"; write "undo: []" if there is nothing to undo`)
		if f != nil {
			for key := range f.lists() {
				s.validateList(errs, f, key)
			}
		}
	}
	for task, a := range s.Actions() {
		errs.AddIf(s.Maintenance[task] != nil, a.From, "the name %q is already used by a maintenance "+
			"task; rename the task", task)
		if a.kinds() == nil {
			errs.AddIf(!s.hasPort() && !a.hasPort(), a.From,
				"a request needs the port on which nodes serve clients")
			s.validateRequest(errs, &a.OpSpec)
			continue
		}
		emptyCommand := a.Command != nil && len(a.Command) == 0
		hasRequestKeys := len(a.protocols()) > 0 || a.Answers != nil
		strayBefore := a.Command == nil && a.Before != nil
		errs.AddIf(emptyCommand || len(a.kinds()) > 1 || hasRequestKeys || strayBefore, a.From,
			"want either a request or a command, or one of exec, signal, stop and start; "+
				"write several actions as a list")
		s.validateTemplates(errs, tmpl.NodeData{},
			slices.Concat(a.Command, a.Exec, a.Start.Args, a.Start.ExtraArgs)...)
	}
}
