package nemesis

import (
	"context"
	"net/netip"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// operators returns the mistakes that operators make and that a store must survive or refuse.
func operators() []fault {
	twice := fault{name: "start-twice", family: "operator",
		doc:     "the node's program is started a second time, with the same data and addresses",
		harms:   history.HarmsNothing, // the first process keeps running
		targets: []Target{Leader, Follower}, needs: []string{wire.SignalProcesses}, majority: always,
		available: true,
		configure: fixed(onTarget(func(*chooser) impact { return impact{doubled: true} }))}
	// Other faults find a node by its first address. Some stores take it for the node's identity.
	elsewhere := fault{name: faultname.StartElsewhere, family: "operator",
		doc:     "the node is restarted with its data at another address, and later moved back",
		harms:   history.EndsProcess | history.CutsLinks | history.Misconfigures,
		targets: []Target{Leader, Follower}, needs: []string{wire.SignalProcesses, wire.CutLinks},
		majority: never, solitary: true, optional: true, configure: fixed(aimed(startElsewhere))}
	return []fault{twice, elsewhere}
}

// startElsewhere restarts nodes at other addresses, which neither their peers nor clients are told.
// Healing restarts them at their first addresses.
func startElsewhere(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (Effect, error) {
	by, dead := c.step.piece(), impact{process: cluster.Kill, moved: true}
	nodes, err := env.reachable(nodes, dead)
	if err == nil {
		err = env.awaitMajority(ctx, c.step, forEach(nodes, dead))
	}
	if err != nil {
		return Effect{}, err
	}
	move := func(ctx context.Context, away bool) (map[sut.NodeID]netip.Addr, error) {
		if err := env.impose(ctx, by, forEach(nodes, dead)); err != nil {
			return nil, err
		}
		return onHosts(env, nodes, func(_ sut.NodeID, host cluster.Mover) (netip.Addr, error) {
			return host.Move(ctx, away)
		})
	}
	eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
		if _, err := move(ctx, false); err != nil && !Skipped(asSkip(err)) {
			return nil, err
		}
		return nil, env.impose(ctx, by, nil)
	}}
	at, err := move(ctx, true)
	if err != nil {
		return eff, asSkip(err)
	}
	eff.Evidence = map[string]any{"address": at}
	err = env.impose(ctx, by, forEach(nodes, impact{moved: true}))
	for _, id := range nodes {
		_ = env.Cluster.Host(id).Start(ctx) // it may refuse to start
	}
	return eff, err
}

// doublingProcesses is the kind of impact that starts a node's program while it already runs.
func doublingProcesses() kind {
	return kind{name: "second process", in: func(h impact) bool { return h.doubled },
		apply: withHost(func(ctx context.Context, host cluster.Doubler, sum, _ impact) error {
			_, _, err := host.Double(ctx, sum.doubled)
			return err
		}),
		watch: func(_ context.Context, env *Env, h impacts) (verifier, error) {
			return func(ctx context.Context) (map[string]any, error) {
				// Most stores refuse to run twice, and exit.
				ctx, cancel := env.within(ctx, verifyLimit)
				defer cancel()
				second := map[sut.NodeID]any{}
				for _, id := range h.nodes() {
					host, err := hostOf[cluster.Doubler](env, id)
					if err != nil {
						return nil, err
					}
					var said string
					runs := true
					_ = poll(ctx, func() bool { // it may keep running
						runs, said, err = host.Double(ctx, true)
						return err != nil || !runs
					})
					if err != nil {
						return nil, err
					}
					second[id] = map[string]any{"runs": runs, "said": said}
				}
				return map[string]any{"second_process": second}, nil
			}, nil
		}}
}
