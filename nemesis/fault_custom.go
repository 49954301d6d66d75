package nemesis

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// harmful is the method with which a custom fault declares its harms.
type harmful interface{ Harms() history.Harms }

const (
	// holdsProcess is the harms during which a process may be gone or suspended.
	holdsProcess = history.EndsProcess | history.RestartsProcess | history.PausesProcess |
		history.FailsDisk | history.FillsDisk | history.ShortensFiles | history.LimitsMemory |
		history.Misconfigures
	// cutsClients is the harms during which clients may be unable to reach a node.
	cutsClients = history.CutsLinks | history.Misconfigures
)

// validName matches the names of faults and families, which are parts of flags and file names.
var validName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// checkCustom returns an error if f cannot be used as a custom fault in any catalog.
func checkCustom(f Fault) error {
	if f == nil {
		return errors.New("a fault is nil")
	}
	wrong := func(format string, args ...any) error {
		return fmt.Errorf("fault %q: %s", f.Name(), fmt.Sprintf(format, args...))
	}
	// "heal" is the operation that ends a run, and "external" is a value of --faults.
	reserved := append(groupNames(), "heal", "external")
	for _, name := range []string{f.Name(), f.Family()} {
		if !validName.MatchString(name) {
			return wrong("invalid name or family %q; want words of lower-case letters and digits, "+
				"joined by hyphens", name)
		}
		if slices.Contains(reserved, name) {
			return wrong("%q is reserved; choose another name or family", name)
		}
	}
	unusable := func(t Target) bool { return !t.isAnyRole() && !isNode(string(t)) }
	if len(f.Targets()) == 0 || slices.ContainsFunc(f.Targets(), unusable) {
		return wrong("the fault's targets are %q; want one or more of %s",
			f.Targets(), joinTargets(roles()))
	}
	switch harms := dataOf(f).harms; {
	case harms == 0:
		return wrong(
			"the fault declares no harms; give %T a method Harms() history.Harms, which returns "+
				"history.HarmsNothing if the store must work as usual", f)
	case harms > history.HarmsNothing:
		return wrong("Harms must be history.HarmsNothing alone, or a combination of known harms")
	case harms.Any(history.ChangesMembers):
		return wrong("only built-in faults can change the members, since the nemesis must track them")
	}
	return nil
}

// adapt returns the data of a custom fault.
func adapt(custom Fault) fault {
	f := fault{name: custom.Name(), family: custom.Family(), doc: custom.Doc(),
		targets: custom.Targets(), custom: custom}
	if h, ok := custom.(harmful); ok {
		f.harms = h.Harms()
	}
	if sized, ok := custom.(interface{ MinNodes() int }); ok {
		f.min = sized.MinNodes()
	}
	if needy, ok := custom.(interface{ Needs() []string }); ok {
		f.needs = needy.Needs()
	}
	if fileFault, ok := custom.(interface{ Commands() []attachspec.Action }); ok {
		f.commands = uses(fileFault.Commands()...)
	}
	if f.harms.Any(cutsClients) {
		f.majority = never
	}
	// The ledger cannot combine what a custom fault does to a host with what other faults do to it,
	// so healing either fault could undo the other.
	f.solitary = f.harms != history.HarmsNothing
	if lone, ok := custom.(interface{ Solitary() bool }); ok && lone.Solitary() {
		f.solitary = true
	}
	f.configure = fixed(aimed(injectCustom(custom, f.harms&^history.HarmsNothing)))
	return f
}

// injectCustom returns an injector that injects a custom fault. The declared harms are in the
// ledger from before the injection until the fault is healed.
func injectCustom(custom Fault, declared history.Harms) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, target []sut.NodeID) (Effect, error) {
		step, h := c.step, impact{declared: declared}
		if err := env.awaitMajority(ctx, step, forEach(target, h)); err != nil {
			return Effect{Nodes: target}, err
		}
		env.ledger.set(step.piece(), forEach(target, h))
		awaitExits := env.watchExits(ctx, declared, target)
		eff, err := custom.Inject(ctx, env, step.part(0).at(step.Target.exactly(target)))
		awaitExits(eff.Nodes)
		if len(eff.Nodes) == 0 {
			eff.Nodes = target
		}
		nodes := slices.Clone(eff.Nodes)
		if unknown := without(nodes, env.all()); len(unknown) > 0 {
			err = fmt.Errorf("the fault reports the nodes %v, which do not exist", unknown)
			nodes = union(target, without(nodes, unknown))
		}
		env.ledger.set(step.piece(), forEach(nodes, h))
		eff.Nodes, eff.Undo = nodes, env.undoCustom(step, nodes, declared, eff.Undo)
		return eff, asSkip(err)
	}
}

// undoCustom returns a function that heals a custom fault. It calls undo, which may be nil, until
// that succeeds. Then it starts or continues the processes that the fault may have stopped.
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
		e.ledger.set(step.piece(), nil)
		if !declared.Any(holdsProcess) {
			return evidence, nil
		}
		return evidence, each(nodes, func(id sut.NodeID) error {
			if e.ledger.of(id).isHeld() {
				return nil // the other fault starts it
			}
			err := revive(ctx, e, id)
			if err == nil {
				_ = e.ready(ctx, id) // the checkers report a node that never responds
			}
			return err
		})
	}
}

// Resolve returns the nodes that the target of a step stands for. A custom fault calls it in
// Inject, and returns its error, which is an error of [Skip] if there are no such nodes now.
func (e *Env) Resolve(ctx context.Context, step Step) ([]sut.NodeID, error) {
	return e.resolve(ctx, e.chooser(step))
}
