package nemesis

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// fileDamager changes the files of stopped nodes, and returns what it did to each.
type fileDamager func(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (map[sut.NodeID]cluster.Damage, error)

// inFiles returns a function that does one kind of damage, see [cluster.DiskBreaker].
func inFiles(kind string) fileDamager {
	return func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (map[sut.NodeID]cluster.Damage, error) {
		seed := choose(c, "place", (*rand.Rand).Uint64)
		return onHosts(env, nodes,
			func(_ sut.NodeID, disk cluster.DiskBreaker) (cluster.Damage, error) {
				return disk.DamageDisk(ctx, kind, seed)
			})
	}
}

// damage returns an injector that damages the files of a stopped node. The node is then started in
// isolation, so that it cannot send anything that follows from the damage, and gets its files back
// before it rejoins: Raft does not tolerate a node that has forgotten its votes or entries.
func damage(do fileDamager) injector {
	dead := impact{process: cluster.Kill, damaged: true}
	return onDisks(dead, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		step := c.step
		if len(without(nodes, env.nonVoters())) > topology.Minority(len(env.ids())) {
			return Effect{}, Skip("damage to %d nodes would leave no majority", len(nodes))
		}
		alone := dropPackets(linksAround(env.all(), nodes))
		down := alone.with(nodes, dead)
		eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
			err := env.impose(ctx, step.piece(), down)
			if err == nil {
				_, err = onHosts(env, nodes, func(_ sut.NodeID, disk cluster.DiskBreaker) (any, error) {
					return nil, disk.RestoreDisk(ctx)
				})
			}
			if err != nil {
				return nil, err
			}
			return nil, env.impose(ctx, step.piece(), nil)
		}}
		if err := env.impose(ctx, step.piece(), down); err != nil {
			return eff, asSkip(err)
		}
		what, err := do(ctx, env, c, nodes)
		if err == nil {
			err = env.impose(ctx, step.piece(), alone.with(nodes, impact{damaged: true}))
		}
		if err != nil {
			return eff, asSkip(err)
		}
		seen := map[sut.NodeID]any{}
		for _, id := range nodes {
			seen[id] = map[string]any{"file": what[id].File, "offset": what[id].Offset,
				"size_bytes": what[id].Size, "node": tryStart(ctx, env, id)}
		}
		eff.Evidence = map[string]any{"damaged": seen}
		return eff, nil
	})
}

// with returns the impacts with more added to nodes.
func (h impacts) with(nodes []sut.NodeID, more impact) impacts {
	all := maps.Clone(h)
	for _, id := range nodes {
		all[id] = all[id].plus(more)
	}
	return all
}

// tryStart starts a node on damaged files, and returns whether it starts, responds, or refuses to
// start.
func tryStart(ctx context.Context, env *Env, id sut.NodeID) string {
	err := env.Cluster.Host(id).Start(ctx)
	if err != nil {
		return "refuses to start"
	}
	switch err = env.awaitResponse(ctx, id, verifyLimit); {
	case err == nil:
		return "starts on it"
	case errors.Is(err, errExited):
		return "refuses to start"
	}
	return "starts on it, and does not answer"
}

// copies holds the files that each node will get.
type copies map[sut.NodeID]cluster.DiskCopy

// replace is a [fileDamager].
func (files copies) replace(
	ctx context.Context, env *Env, _ *chooser, nodes []sut.NodeID,
) (map[sut.NodeID]cluster.Damage, error) {
	return onHosts(env, nodes,
		func(id sut.NodeID, disk cluster.DiskCopier) (cluster.Damage, error) {
			return disk.ReplaceDisk(ctx, files[id])
		})
}

// swap returns an injector that replaces the files of nodes by the files that take returns. The
// nodes keep running until take has returned.
func swap(
	take func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (copies, error),
) injector {
	return aimedAt(keepsData, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		files, err := take(ctx, env, c, nodes)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		return damage(files.replace)(ctx, env, c.step.at(c.step.Target.exactly(nodes)).part(0))
	})
}

// backup returns an injector that gives nodes an old copy of their own files. The nodes run while
// they are copied, all files at one moment, as by a snapshot of the file system: a node that is
// killed at that moment must be able to start on the same files.
func backup(s *settings) injector {
	age, set := s.duration("age", "how old the files are", time.Millisecond, time.Hour)
	return swap(func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (copies, error) {
		files, err := copyDisks(ctx, env, nodes)
		if err != nil {
			return nil, err
		}
		wait.Sleep(ctx, choose(c, "age", func(rng *rand.Rand) time.Duration {
			if set {
				return age
			}
			return between(rng, time.Second, 4*time.Second)
		}))
		return files, nil
	})
}

// copyOtherMember copies the files of a node of the same kind that is not among nodes.
func copyOtherMember(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (copies, error) {
	peers := without(env.ofKind(env.topology().Kinds.Of(nodes[0]).Name), nodes)
	if len(peers) == 0 {
		return nil, Skip("there is no other node of the same kind as %s", nodes[0])
	}
	others, err := env.reachable(peers, impact{damaged: true})
	if err != nil {
		return nil, err
	}
	owner := choose(c, "owner", func(rng *rand.Rand) sut.NodeID {
		return others[rng.IntN(len(others))]
	})
	files, err := copyDisks(ctx, env, []sut.NodeID{owner})
	all := copies{}
	for _, id := range nodes {
		all[id] = files[owner]
	}
	return all, err
}

func copyDisks(ctx context.Context, env *Env, nodes []sut.NodeID) (copies, error) {
	return onHosts(env, nodes,
		func(_ sut.NodeID, disk cluster.DiskCopier) (cluster.DiskCopy, error) {
			return disk.CopyDisk(ctx)
		})
}
