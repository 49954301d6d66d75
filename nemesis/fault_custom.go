package nemesis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
)

// harmDeclarer is implemented by every valid custom fault.
type harmDeclarer interface{ Harms() history.Harms }

const (
	// mayStopProcess is the set of harms during which a process may be gone or suspended.
	mayStopProcess = history.EndsProcess | history.RestartsProcess | history.PausesProcess |
		history.FailsDisk | history.FillsDisk | history.ShortensFiles | history.LimitsMemory |
		history.Misconfigures
	// mayCutClients is the set of harms during which clients may be unable to reach a node.
	mayCutClients = history.CutsLinks | history.Misconfigures
)

// validName matches the names of faults and families, which are parts of flags and file names.
var validName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// checkCustom returns an error if f cannot be used as a custom fault in any catalog.
func checkCustom(f Fault) error {
	if f == nil {
		return errors.New("a fault is nil")
	}
	errorf := func(format string, args ...any) error {
		return fmt.Errorf("fault %q: %s", f.Name(), fmt.Sprintf(format, args...))
	}
	// "heal" is the operation that ends a run, and "external" is a value of --faults.
	reserved := append(groupNames(), "heal", "external")
	for _, name := range []string{f.Name(), f.Family()} {
		if !validName.MatchString(name) {
			return errorf("invalid name or family %q; want words of lower-case letters and digits, "+
				"joined by hyphens", name)
		}
		if slices.Contains(reserved, name) {
			return errorf("%q is reserved; choose another name or family", name)
		}
	}
	unusable := func(t Target) bool { return !t.isAnyRole() && !isNode(string(t)) }
	if len(f.Targets()) == 0 || slices.ContainsFunc(f.Targets(), unusable) {
		return errorf("the fault's targets are %q; want one or more of %s",
			f.Targets(), joinTargets(roles()))
	}
	switch harms := definitionOf(f).harms; {
	case harms == 0:
		return errorf(
			"the fault declares no harms; give %T a method Harms() history.Harms, which returns "+
				"history.HarmsNothing if the store must work as usual", f)
	case harms > history.HarmsNothing: // HarmsNothing is the highest known bit
		return errorf("Harms must be history.HarmsNothing alone, or a combination of known harms")
	case harms.Any(history.ChangesMembers):
		return errorf("only built-in faults can change the members, since the nemesis must track them")
	}
	return nil
}

// adaptCustom builds the definition of a custom fault from its required and optional methods.
func adaptCustom(custom Fault) fault {
	f := fault{name: custom.Name(), family: custom.Family(), doc: custom.Doc(),
		targets: custom.Targets(), custom: custom}
	if h, ok := custom.(harmDeclarer); ok {
		f.harms = h.Harms()
	}
	if sized, ok := custom.(interface{ MinNodes() int }); ok {
		f.minNodes = sized.MinNodes()
	}
	if withNeeds, ok := custom.(interface{ Needs() []string }); ok {
		f.needs = withNeeds.Needs()
	}
	if fileFault, ok := custom.(interface{ Commands() []attachspec.Action }); ok {
		f.commands = uses(fileFault.Commands()...)
	}
	if fileFault, ok := custom.(interface{ StopsNodes() bool }); ok {
		f.stops = fileFault.StopsNodes()
	}
	if f.harms.Any(mayCutClients) {
		f.majority = neverKept
	}
	// A custom fault changes its hosts directly, so [Env.apply] cannot combine it with other faults.
	// If it overlapped another fault, healing either fault could undo the other.
	f.exclusive = f.harms != history.HarmsNothing
	if withSolitary, ok := custom.(interface{ Solitary() bool }); ok && withSolitary.Solitary() {
		f.exclusive = true
	}
	f.configure = noParams(targeted(injectCustom(custom, f.harms&^history.HarmsNothing)))
	return f
}

// injectCustom returns an injector that injects a custom fault. The declared harms are recorded in
// [activeFaults] from before the injection until the fault is healed.
func injectCustom(custom Fault, declared history.Harms) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
		step := c.step
		state := faultState{declaredHarms: declared}
		if err := env.awaitMajority(ctx, step, sameState(target, state)); err != nil {
			return Effect{Nodes: target}, err
		}
		env.faults.set(step.partID(), sameState(target, state))
		awaitExits := env.watchExits(ctx, declared, target)
		eff, err := custom.Inject(ctx, env, step.part(0).withTarget(step.Target.pinnedTo(target)))
		awaitExits(eff.Nodes)
		if len(eff.Nodes) == 0 {
			eff.Nodes = target
		}
		nodes := slices.Clone(eff.Nodes)
		if unknown := without(nodes, env.allIDs()); len(unknown) > 0 {
			err = fmt.Errorf("the fault reports the nodes %v, which do not exist", unknown)
			nodes = union(target, without(nodes, unknown))
		}
		env.faults.set(step.partID(), sameState(nodes, state))
		eff.Nodes = nodes
		eff.Undo = env.undoCustom(step, nodes, declared, eff.Undo)
		return eff, asSkip(err)
	}
}

// undoCustom returns a function that heals a custom fault. The function calls undo, unless undo is
// nil or has succeeded in an earlier call. Then it starts or continues the processes that the fault
// may have stopped.
func (e *Env) undoCustom(
	step Step, nodes []sut.NodeID, declared history.Harms, undo func(context.Context) (any, error),
) func(context.Context) (any, error) {
	return func(ctx context.Context) (evidence any, err error) {
		if undo != nil {
			if evidence, err = undo(ctx); err != nil {
				return evidence, err
			}
			undo = nil
		}
		e.faults.set(step.partID(), nil)
		if !declared.Any(mayStopProcess) {
			return evidence, nil
		}
		return evidence, inParallel(nodes, func(id sut.NodeID) error {
			if e.faults.stateOf(id).mayBeDown() {
				return nil // another fault may keep it down, and starts it when that fault is healed
			}
			err := ensureRunning(ctx, e, id)
			if err == nil {
				_ = e.awaitReady(ctx, id) // the checkers report a node that never responds
			}
			return err
		})
	}
}

// Resolve returns the nodes that the target of a step stands for. A custom fault calls it in
// Inject, and returns its error, which is a [Skip] error if there are no such nodes now.
func (e *Env) Resolve(ctx context.Context, step Step) ([]sut.NodeID, error) {
	return e.resolve(ctx, e.chooser(step))
}
