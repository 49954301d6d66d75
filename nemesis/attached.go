package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// injectsByCommands reports whether faults reach the nodes of s through commands from the system
// file. Such nodes have no agents that could observe a fault.
func injectsByCommands(s sut.System) bool { return attachspec.Of(s) != nil }

// commandUse says how a fault is injected into an attached cluster: one that is already running,
// and that raftcheck controls only through commands from the system file. With the zero value the
// fault is not available there, so a new fault never reaches a real cluster by accident.
type commandUse struct {
	// actions lists the commands that inject the fault.
	actions []attachspec.Action
	// onlyNamed keeps the fault out of groups such as "all". It is set for three sorts of fault:
	//   - requests to the store, since a compaction, for example, affects other users' data;
	//   - repeated faults, which run commands without a break;
	//   - faults that change the links of a killed node, where "docker exec" and the like fail.
	onlyNamed bool
}

// uses returns the [commandUse] of a fault that a group such as "all" may select.
func uses(actions ...attachspec.Action) commandUse { return commandUse{actions: actions} }

// usesIfNamed returns the [commandUse] of a fault that the user must name.
func usesIfNamed(actions ...attachspec.Action) commandUse { return commandUse{actions, true} }

// checkCommands returns an error if s is an attached cluster whose commands cannot inject f.
func (f fault) checkCommands(s sut.System) error {
	c := attachspec.Of(s)
	if c == nil {
		return nil
	}
	if len(f.commands.actions) == 0 && !f.commands.onlyNamed {
		return fmt.Errorf("the fault %s needs nodes that raftcheck starts itself; the commands of a "+
			"running cluster cannot inject it", f.name)
	}
	if f.name == faultname.RollingRestart && c.HidesNodes() {
		return fmt.Errorf("the fault %s must see each node return before it stops the next; to "+
			"support that, the system file of %s needs attach.endpoints", f.name, s.Name())
	}
	var keys []string
	for _, action := range f.commands.actions {
		for _, a := range []attachspec.Action{action, attachspec.BuiltInUndo()[action]} {
			if a != "" && !c.Can(a) {
				keys = append(keys, a.Key())
			}
		}
	}
	if len(keys) == 0 {
		return nil
	}
	return fmt.Errorf("the fault %s needs commands; to support that, the system file of %s needs %s",
		f.name, s.Name(), strings.Join(keys, " and "))
}

// whyUnobservable returns why an event cannot be observed on the attached cluster s. It returns ""
// if the event can be observed, or if s is not an attached cluster.
func whyUnobservable(s sut.System, event string) string {
	switch c := attachspec.Of(s); {
	case c == nil || slices.Contains(polledEvents(), event):
	case slices.Contains(observedEvents(), event):
		return "only raftcheck's agents see this event, and a running cluster has none"
	case !c.Can(attachspec.Log):
		return "this event is read from the nodes' logs, so the system file needs attach.log"
	}
	return ""
}

// stepTimeout bounds the time to inject or heal a fault.
func (e *Env) stepTimeout() time.Duration {
	return e.Pace.Extend(baseStepTimeout) + attachspec.Of(e.System).StepTime()
}
