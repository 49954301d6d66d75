package sysfile

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// startSpec has the arguments for one start of a node.
type startSpec struct {
	Args      []tmpl.Text `json:"args"`
	ExtraArgs []tmpl.Text `json:"extra_args"`
}

// kinds returns a kind for each of the keys exec, signal, stop, start and command that a has.
func (a *ActionSpec) kinds() (all []action.Kind) {
	for _, kind := range []action.Kind{action.Exec, action.Signal, action.Stop, action.Start} {
		if a.From.Has(string(kind)) {
			all = append(all, kind)
		}
	}
	if a.Command != nil {
		all = append(all, action.Task)
	}
	return all
}

// Kind returns what a does.
func (a *ActionSpec) Kind() action.Kind {
	if kinds := a.kinds(); len(kinds) > 0 {
		return kinds[0]
	}
	return action.Task
}

// leavesStopped reports whether a node is stopped after the actions, if it ran before them.
func leavesStopped(actions []ActionSpec) (stopped bool) {
	for i := range actions {
		switch actions[i].Kind() {
		case action.Stop:
			stopped = true
		case action.Start:
			stopped = false
		}
	}
	return stopped
}

// Stops reports whether one of the fault's actions stops the node.
func (f *faultSpec) Stops() bool {
	return slices.ContainsFunc(slices.Concat(f.Inject, f.Undo),
		func(a ActionSpec) bool { return a.Kind() == action.Stop })
}

// isOffline reports whether the node is stopped when action i of a list begins. key names the list:
// "inject", "verify" or "undo".
func (f *faultSpec) isOffline(key string, i int) bool {
	if key == "inject" {
		return leavesStopped(f.Inject[:i])
	}
	return leavesStopped(slices.Concat(f.Inject, f.lists()[key][:i]))
}

// RenderActions returns the actions of a fault's list named key, rendered for the node in data.
func (s *Spec) RenderActions(fault, key string, data tmpl.NodeData) ([]action.Action, error) {
	var all []action.Action
	f := s.Faults[fault]
	list := f.lists()[key]
	// The list expects a stopped node, but the node may still run if an earlier action has failed.
	if len(list) > 0 && f.isOffline(key, 0) {
		all = append(all, action.Action{Kind: action.Stop, Signal: "TERM"})
	}
	for i := range list {
		spec := &list[i]
		a := action.Action{Kind: spec.Kind(), Name: actionTask(fault, key, i),
			Signal: spec.Signal + spec.Stop, Offline: f.isOffline(key, i)}
		var err error
		if a.Args, err = tmpl.RenderArgs(slices.Concat(spec.Exec, spec.Start.Args), data); err != nil {
			return nil, err
		}
		if a.ExtraArgs, err = tmpl.RenderArgs(spec.Start.ExtraArgs, data); err != nil {
			return nil, err
		}
		if a.Kind == action.Exec && len(a.Args) == 0 {
			return nil, spec.From.Errorf("the command is empty with these options")
		}
		all = append(all, a)
	}
	return all, nil
}

// validateList checks that each action in f's list named key is possible at its position.
func (s *Spec) validateList(errs *Errors, f *faultSpec, key string) {
	list := f.lists()[key]
	isSingleTask := len(list) == 1 && list[0].Kind() == action.Task
	errs.AddIf(s.Attach != nil && list != nil && !isSingleTask,
		f.From.At(key), `with "attach", want a single "command": lists, exec, signal, stop and start `+
			"need nodes that raftcheck starts itself")
	errs.AddIf(key == "verify" && len(list) > 0 && leavesStopped(f.Inject), f.From.At(key),
		`remove this key: "inject" leaves the node stopped, which verifies the fault`)
	for i := range list {
		a, offline := &list[i], f.isOffline(key, i)
		kind := a.Kind()
		changesNode := kind != action.Task && kind != action.Exec
		errs.AddIf(key == "verify" && changesNode, a.From,
			`"verify" is repeated, so it must not change the node; move this action to "inject"`)
		worksOffline := kind == action.Start || kind == action.Exec || a.Command != nil
		errs.AddIf(offline && !worksOffline, a.From,
			`the node is stopped here; put "start: {}" before this action`)
		switch kind {
		case action.Exec:
			errs.AddIf(len(a.Exec) == 0, a.From, "want a list of a program and its arguments")
		case action.Signal:
			errs.AddIf(!slices.Contains([]string{"HUP", "INT", "QUIT", "TERM", "USR1", "USR2"}, a.Signal),
				a.From, "signal %q: want HUP, INT, QUIT, TERM, USR1 or USR2", a.Signal)
		case action.Stop:
			errs.AddIf(a.Stop != "TERM" && a.Stop != "KILL", a.From, "stop %q: want TERM or KILL", a.Stop)
			errs.AddIf(!slices.Contains(f.Harms, "ends_process"), a.From,
				`this action ends the process; add ends_process to "harms"`)
		case action.Start:
			errs.AddIf(!offline, a.From, `the node is running here; put "stop: TERM" before this action`)
		}
	}
}
