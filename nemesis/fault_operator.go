package nemesis

import (
	"context"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// operatorFaults returns the faults that imitate operator errors, which a store must survive or
// refuse.
func operatorFaults() []fault {
	twice := fault{name: "start-twice", family: "operator",
		doc:     "the node's program is started a second time, with the same data and addresses",
		harms:   history.HarmsNothing, // the first process keeps running
		targets: []Target{Leader, Follower}, needs: []string{wire.SignalProcesses}, majority: alwaysKept,
		staysAvailable: true,
		configure: noParams(onTarget(func(*chooser) faultState {
			return faultState{secondProcess: true}
		}))}
	// This fault is exclusive, because other faults find a node by its original address. It is
	// optional, because some stores use the address as the node's identity.
	elsewhere := fault{name: faultname.StartElsewhere, family: "operator",
		doc:     "the node is restarted with its data at another address, and later moved back",
		harms:   history.EndsProcess | history.CutsLinks | history.Misconfigures,
		targets: []Target{Leader, Follower}, needs: []string{wire.SignalProcesses, wire.CutLinks},
		majority: neverKept, exclusive: true, optional: true,
		configure: noParams(targeted(startElsewhere))}
	return []fault{twice, elsewhere}
}

// startElsewhere restarts nodes at other addresses, which neither their peers nor clients are told.
// Healing restarts them at their first addresses.
func startElsewhere(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	part, dead := c.step.partID(), faultState{process: cluster.Kill, addressChanged: true}
	nodes, err := env.eligibleNodes(nodes, dead)
	if err == nil {
		err = env.awaitMajority(ctx, c.step, sameState(nodes, dead))
	}
	if err != nil {
		return Effect{}, err
	}
	move := func(ctx context.Context, away bool) (map[sut.NodeID]netip.Addr, error) {
		if err := env.apply(ctx, part, sameState(nodes, dead)); err != nil {
			return nil, err
		}
		return onHosts(env, nodes, func(_ sut.NodeID, host cluster.ManagedHost) (netip.Addr, error) {
			return host.Move(ctx, away)
		})
	}
	eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
		if _, err := move(ctx, false); err != nil && !Skipped(asSkip(err)) {
			return nil, err
		}
		return nil, env.apply(ctx, part, nil)
	}}
	addresses, err := move(ctx, true)
	if err != nil {
		return eff, asSkip(err)
	}
	eff.Evidence = map[string]any{"address": addresses}
	err = env.apply(ctx, part, sameState(nodes, faultState{addressChanged: true}))
	for _, id := range nodes {
		_ = env.Cluster.Host(id).Start(ctx) // it may refuse to start
	}
	return eff, err
}

// secondProcessMechanism starts a node's program while it already runs.
func secondProcessMechanism() mechanism {
	return mechanism{name: "second process",
		usedBy: func(s faultState) bool { return s.secondProcess },
		apply:  applySecondProcess,
		watch: func(_ context.Context, env *Env, s faultStates) (verifier, error) {
			return func(ctx context.Context) (map[string]any, error) {
				// Most stores refuse to run twice, and exit.
				ctx, cancel := env.withTimeout(ctx, verifyTimeout)
				defer cancel()
				second := map[sut.NodeID]any{}
				for _, id := range s.nodes() {
					host, err := hostOf[cluster.ManagedHost](env, id)
					if err != nil {
						return nil, err
					}
					var output string
					runs := true
					_ = poll(ctx, func() bool { // it may keep running
						runs, output, err = host.Double(ctx, true)
						return err != nil || !runs
					})
					if err != nil {
						return nil, err
					}
					second[id] = map[string]any{"runs": runs, "said": output}
				}
				return map[string]any{"second_process": second}, nil
			}, nil
		}}
}

// applySecondProcess starts or ends the second process of a node.
//
// A first process that is still starting may not hold its ports and locks yet. The second process
// could take them, and the first would be right to exit. So the first process must have responded.
func applySecondProcess(ctx context.Context, env *Env, id sut.NodeID, sum, added faultState) error {
	host, err := hostOf[cluster.ManagedHost](env, id)
	if err != nil {
		return err
	}
	if added.secondProcess {
		lastRestart := env.activity.startOf(id)
		err := env.awaitResponse(ctx, id, verifyTimeout)
		defer env.faults.lock(lockKey{id, processMechanismName})() // no fault may restart the node now
		if err != nil || env.activity.startOf(id).After(lastRestart) {
			return Skip("%s does not respond, or has just restarted", id)
		}
	}
	_, _, err = host.Double(ctx, sum.secondProcess)
	return err
}
