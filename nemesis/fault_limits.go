package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func resourceFaults() []fault {
	newFault := func(
		name, doc string, harms history.Harms,
		configure func(*paramReader) func(*rand.Rand) cluster.Limits,
	) fault {
		return fault{name: name, family: "resources", doc: doc, harms: harms,
			targets: []Target{Leader, Follower, Minority}, needs: []string{wire.LimitNodes},
			configure: func(params *paramReader) injector { return limitResources(configure(params)) }}
	}
	return []fault{
		newFault("cpu", "the node gets 2 to 20 % of a CPU", history.SlowsNode,
			func(params *paramReader) func(*rand.Rand) cluster.Limits {
				share, isGiven := params.number("share", "the share of one CPU", 0.01, 64)
				return func(rng *rand.Rand) cluster.Limits {
					if !isGiven {
						share = 0.02 + 0.18*rng.Float64()
					}
					return cluster.Limits{CPU: share}
				}
			}),
		newFault("memory", "the node gets 24 to 64 MiB of memory; the kernel may kill it",
			history.LimitsMemory,
			func(params *paramReader) func(*rand.Rand) cluster.Limits {
				mib, isGiven := params.number("mib", "MiB of memory", 6, 1<<20)
				return func(rng *rand.Rand) cluster.Limits {
					if !isGiven {
						mib = float64(24 + rng.Int64N(41))
					}
					return cluster.Limits{Memory: int64(mib * (1 << 20))}
				}
			}),
	}
}

// maxMemoryLimit bounds how far a memory limit is raised when the kernel refuses it, in bytes. It
// is more than any tested system uses.
const maxMemoryLimit = 4 << 30

// limitResources returns an injector that limits the resources of nodes. Healing also starts the
// nodes that the kernel has killed because they ran out of memory.
func limitResources(generate func(*rand.Rand) cluster.Limits) injector {
	return targeted(func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		limits := choose(c, "limits", generate)
		eff, err := env.applyAndVerify(ctx, c.step, nodes, sameState(nodes, faultState{limits: limits}))
		for errors.Is(err, syscall.EBUSY) && limits.Memory > 0 && limits.Memory < maxMemoryLimit {
			limits.Memory += limits.Memory / 8 // the limit cannot be below the current usage
			eff, err = env.applyAndVerify(ctx, c.step, nodes, sameState(nodes, faultState{limits: limits}))
		}
		if eff.Undo != nil {
			eff.Undo = func(ctx context.Context) (any, error) {
				return nil, errors.Join(env.apply(ctx, c.step.partID(), nil), env.StartExited(ctx, nodes))
			}
		}
		return eff, err
	})
}

// limitMechanism limits what a node uses of the machine.
func limitMechanism() mechanism {
	return mechanism{name: "limits",
		usedBy: func(s faultState) bool { return s.limits != cluster.Limits{} },
		apply: withHost(func(ctx context.Context, limiter cluster.ManagedHost, sum, _ faultState) error {
			return limiter.Limit(ctx, sum.limits) // it verifies the limits
		}),
		watch: func(_ context.Context, _ *Env, s faultStates) (verifier, error) {
			return func(context.Context) (map[string]any, error) {
				return map[string]any{"limits": s[s.nodes()[0]].limits}, nil
			}, nil
		}}
}
