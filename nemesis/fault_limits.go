package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func resources() []fault {
	limiting := func(
		name, doc string, harms history.Harms,
		configure func(*settings) func(*rand.Rand) cluster.Limits,
	) fault {
		return fault{name: name, family: "resources", doc: doc, harms: harms,
			targets: []Target{Leader, Follower, Minority}, needs: []string{wire.LimitNodes},
			configure: func(s *settings) injector { return limit(configure(s)) }}
	}
	return []fault{
		limiting("cpu", "the node gets 2 to 20 % of a CPU", history.SlowsNode,
			func(s *settings) func(*rand.Rand) cluster.Limits {
				share, set := s.number("share", "the share of one CPU", 0.01, 64)
				return func(rng *rand.Rand) cluster.Limits {
					if !set {
						share = 0.02 + 0.18*rng.Float64()
					}
					return cluster.Limits{CPU: share}
				}
			}),
		limiting("memory", "the node gets 24 to 64 MiB of memory; the kernel may kill it",
			history.LimitsMemory,
			func(s *settings) func(*rand.Rand) cluster.Limits {
				mib, set := s.number("mib", "MiB of memory", 6, 1<<20)
				return func(rng *rand.Rand) cluster.Limits {
					if !set {
						mib = float64(24 + rng.Int64N(41))
					}
					return cluster.Limits{Memory: int64(mib * (1 << 20))}
				}
			}),
	}
}

// enoughMemory is more than any tested system uses, in bytes.
const enoughMemory = 4 << 30

// limit returns an injector that limits the resources of nodes. Healing also starts the nodes that
// the kernel has killed because they ran out of memory.
func limit(draw func(*rand.Rand) cluster.Limits) injector {
	return aimed(func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		to := choose(c, "limits", draw)
		eff, err := env.inflict(ctx, c.step, nodes, forEach(nodes, impact{limits: to}))
		for errors.Is(err, syscall.EBUSY) && to.Memory > 0 && to.Memory < enoughMemory {
			to.Memory += to.Memory / 8 // the limit cannot be below the current usage
			eff, err = env.inflict(ctx, c.step, nodes, forEach(nodes, impact{limits: to}))
		}
		if eff.Undo != nil {
			eff.Undo = func(ctx context.Context) (any, error) {
				return nil, errors.Join(env.impose(ctx, c.step.piece(), nil), env.StartExited(ctx, nodes))
			}
		}
		return eff, err
	})
}

// limitingNodes is the kind of impact that limits what a node uses of the machine.
func limitingNodes() kind {
	return kind{name: "limits", in: func(h impact) bool { return h.limits != cluster.Limits{} },
		apply: withHost(func(ctx context.Context, limiter cluster.Limiter, sum, _ impact) error {
			return limiter.Limit(ctx, sum.limits) // it verifies the limits
		}),
		watch: func(_ context.Context, _ *Env, h impacts) (verifier, error) {
			return func(context.Context) (map[string]any, error) {
				return map[string]any{"limits": h[h.nodes()[0]].limits}, nil
			}, nil
		}}
}
