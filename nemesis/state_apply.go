package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// hostOf returns the host of a node as T, an optional interface of hosts. The error is a
// [cluster.Unable] if this runtime does not support it.
func hostOf[T any](env *Env, id sut.NodeID) (T, error) {
	host, ok := env.Cluster.Host(id).(T)
	if !ok {
		return host, cluster.Unable{Err: fmt.Errorf("this runtime does not support the fault on %s", id)}
	}
	return host, nil
}

// withHost returns an apply function of a [mechanism] that needs hosts to implement T.
func withHost[T any](
	do func(ctx context.Context, host T, sum, added faultState) error,
) func(ctx context.Context, env *Env, id sut.NodeID, sum, added faultState) error {
	return func(ctx context.Context, env *Env, id sut.NodeID, sum, added faultState) error {
		host, err := hostOf[T](env, id)
		if err != nil {
			return err
		}
		return do(ctx, host, sum, added)
	}
}

// mechanism applies and verifies one aspect of a [faultState], such as cut links or skewed clocks.
type mechanism struct {
	name string
	// usedBy reports whether a state has the aspect that this mechanism applies.
	usedBy func(faultState) bool
	// apply brings a node into the state sum, which combines all faults on the node. added is the
	// contribution of the fault that is being injected; it is zero for a heal.
	apply func(ctx context.Context, env *Env, id sut.NodeID, sum, added faultState) error
	// watch is called before the states are applied, so that it can read counters as a baseline. The
	// verifier is called afterwards. watch is nil if the faults verify themselves.
	watch func(ctx context.Context, env *Env, states faultStates) (verifier, error)
}

// verifier waits until a fault is in effect, and returns the evidence.
type verifier func(ctx context.Context) (map[string]any, error)

// mechanisms returns all mechanisms in the order in which they are applied. Processes come last, so
// that everything else is in place when a node starts.
func mechanisms() []mechanism {
	return []mechanism{
		cutMechanism(), dataCutMechanism(), shapingMechanism(), messageMechanism(), clientCutMechanism(),
		diskMechanism(), clockMechanism(), limitMechanism(), processMechanism(),
		secondProcessMechanism(),
	}
}

// apply records in [activeFaults] that part puts its nodes in the given states; nil heals the part.
// Then it brings each affected node into the combined state of all active faults. It calls only the
// mechanisms that the old or the new states of part use. If healing fails, the old states stay
// recorded.
func (e *Env) apply(ctx context.Context, part partID, states faultStates) error {
	old := e.faults.set(part, states)
	err := inParallel(union(old.nodes(), states.nodes()), func(id sut.NodeID) error {
		for _, m := range mechanisms() {
			added := m.usedBy(states[id])
			if !added && !m.usedBy(old[id]) {
				continue
			}
			unlock := e.faults.lock(lockKey{id, m.name})
			err := m.apply(ctx, e, id, e.faults.stateOf(id), states[id])
			unlock()
			_, unable := errors.AsType[cluster.Unable](err)
			if err != nil && (added || !unable) { // an unsupported mechanism has nothing to heal
				return err
			}
		}
		return nil
	})
	if err != nil && states == nil {
		e.faults.set(part, old) // for the next attempt
	}
	return err
}

// applyAndVerify applies states for step, and returns when they are seen to be in effect. nodes are
// the nodes of the target. If the fault is skipped, nothing is left to heal.
func (e *Env) applyAndVerify(
	ctx context.Context, step Step, nodes []sut.NodeID, states faultStates,
) (Effect, error) {
	eff := Effect{Nodes: nodes}
	if err := e.awaitMajority(ctx, step, states); err != nil {
		return eff, err
	}
	var verifiers []verifier
	for _, m := range mechanisms() {
		usesMechanism := func(id sut.NodeID) bool { return m.usedBy(states[id]) }
		if m.watch == nil || !slices.ContainsFunc(states.nodes(), usesMechanism) {
			continue
		}
		verify, err := m.watch(ctx, e, states)
		if err != nil {
			return eff, asSkip(err)
		}
		verifiers = append(verifiers, verify)
	}
	err := e.apply(ctx, step.partID(), states)
	eff.InForce = time.Now()
	evidence := map[string]any{}
	for _, verify := range verifiers {
		if err != nil {
			break
		}
		var newEvidence map[string]any
		newEvidence, err = verify(ctx)
		maps.Copy(evidence, newEvidence)
	}
	if err = asSkip(err); Skipped(err) && e.apply(ctx, step.partID(), nil) == nil {
		return eff, err
	}
	eff.Undo = e.undo(step.partID())
	if err == nil {
		eff.Evidence = evidence
	}
	return eff, err
}

// undo returns a function that heals a part of a fault.
func (e *Env) undo(part partID) func(context.Context) (any, error) {
	return func(ctx context.Context) (any, error) { return nil, e.apply(ctx, part, nil) }
}

// targetedInjector injects a fault into the nodes of its target. c holds the step and makes its
// random choices.
type targetedInjector func(
	ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
) (Effect, error)

// targeted returns an injector that resolves the target first.
func targeted(do targetedInjector) injector {
	return func(ctx context.Context, env *Env, step Step) (Effect, error) {
		c := env.chooser(step)
		target, err := env.resolve(ctx, c)
		if err != nil {
			return Effect{}, err
		}
		return do(ctx, env, c, target)
	}
}

// stateInjector returns an injector that resolves the target, and applies the states that plan
// computes for it. plan also returns the nodes to report as [Effect.Nodes].
func stateInjector(
	plan func(env *Env, c *chooser, target []sut.NodeID) ([]sut.NodeID, faultStates, error),
) injector {
	return targeted(func(
		ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
	) (Effect, error) {
		target, all, err := plan(env, c, target)
		if err != nil {
			return Effect{}, err
		}
		return env.applyAndVerify(ctx, c.step, target, all)
	})
}

// onTarget returns an injector that applies the same fault state to each node of the target.
func onTarget(generate func(c *chooser) faultState) injector {
	return stateInjector(func(
		env *Env, c *chooser, nodes []sut.NodeID,
	) ([]sut.NodeID, faultStates, error) {
		state := generate(c)
		damaged := func(id sut.NodeID) bool { return env.faults.stateOf(id).damaged }
		if c.step.inLivenessPhase() && state.process != "" && !slices.ContainsFunc(nodes, damaged) {
			return nodes, sameState(nodes, state), nil // a node that is down stays out of service
		}
		nodes, err := env.eligibleNodes(nodes, state)
		return nodes, sameState(nodes, state), err
	})
}

// onHosts calls do concurrently for the hosts of nodes, which must implement T; see [gather].
func onHosts[T, V any](
	env *Env, nodes []sut.NodeID, do func(id sut.NodeID, host T) (V, error),
) (map[sut.NodeID]V, error) {
	return gather(nodes, func(id sut.NodeID) (none V, err error) {
		host, err := hostOf[T](env, id)
		if err != nil {
			return none, err
		}
		return do(id, host)
	})
}
