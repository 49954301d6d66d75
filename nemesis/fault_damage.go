package nemesis

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// fileDamager changes the files of stopped nodes, and returns what it did to each.
type fileDamager func(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (map[sut.NodeID]wire.DamageResult, error)

// corruptFiles returns a function that does one kind of damage, see [cluster.Pod.DamageDisk].
func corruptFiles(kind string) fileDamager {
	return func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (map[sut.NodeID]wire.DamageResult, error) {
		seed := choose(c, "place", (*rand.Rand).Uint64)
		return onHosts(env, nodes,
			func(_ sut.NodeID, disk cluster.Pod) (wire.DamageResult, error) {
				return disk.DamageDisk(ctx, kind, seed)
			})
	}
}

// damage returns an injector that damages the files of a stopped node. The node is then started in
// isolation, so that it cannot send anything that follows from the damage, and gets its files back
// before it rejoins: Raft does not tolerate a node that has forgotten its votes or entries.
func damage(do fileDamager) injector {
	dead := faultState{process: cluster.Kill, damaged: true}
	return onDisks(dead, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		step := c.step
		if len(without(nodes, env.nonVoters())) > topology.Minority(len(env.voters())) {
			return Effect{}, Skip("damage to %d nodes would leave no majority", len(nodes))
		}
		isolated := dropPackets(linksAround(env.allIDs(), nodes))
		down := isolated.with(nodes, dead)
		eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
			err := env.apply(ctx, step.partID(), down)
			if err == nil {
				_, err = onHosts(env, nodes, func(_ sut.NodeID, disk cluster.Pod) (any, error) {
					return nil, disk.RestoreDisk(ctx)
				})
			}
			if err != nil {
				return nil, err
			}
			return nil, env.apply(ctx, step.partID(), nil)
		}}
		if err := env.apply(ctx, step.partID(), down); err != nil {
			return eff, asSkip(err)
		}
		damages, err := do(ctx, env, c, nodes)
		if err == nil {
			err = env.apply(ctx, step.partID(), isolated.with(nodes, faultState{damaged: true}))
		}
		if err != nil {
			return eff, asSkip(err)
		}
		evidenceByNode := map[sut.NodeID]any{}
		for _, id := range nodes {
			evidenceByNode[id] = map[string]any{"file": damages[id].File, "offset": damages[id].Offset,
				"size_bytes": damages[id].Size, "node": tryStart(ctx, env, id)}
		}
		eff.Evidence = map[string]any{"damaged": evidenceByNode}
		return eff, nil
	})
}

// with returns a copy of s in which more is added to the state of each of the nodes.
func (s faultStates) with(nodes []sut.NodeID, more faultState) faultStates {
	all := maps.Clone(s)
	for _, id := range nodes {
		all[id] = all[id].plus(more)
	}
	return all
}

// tryStart starts a node on damaged files, and describes its reaction for the evidence.
func tryStart(ctx context.Context, env *Env, id sut.NodeID) string {
	err := env.Cluster.Host(id).Start(ctx)
	if err != nil {
		return "refuses to start"
	}
	err = env.awaitResponse(ctx, id, verifyTimeout)
	switch {
	case err == nil:
		return "starts on it"
	case errors.Is(err, errExited):
		return "refuses to start"
	}
	return "starts on it, and does not answer"
}

// diskCopies holds the files that each node will get.
type diskCopies map[sut.NodeID]wire.DiskCopy

// replace is a [fileDamager] that overwrites the disk of each node with its entry in files.
func (files diskCopies) replace(
	ctx context.Context, env *Env, _ *chooser, nodes []sut.NodeID,
) (map[sut.NodeID]wire.DamageResult, error) {
	return onHosts(env, nodes,
		func(id sut.NodeID, disk cluster.Pod) (wire.DamageResult, error) {
			return disk.ReplaceDisk(ctx, files[id])
		})
}

// swapFiles returns an injector that replaces the files of nodes by the files that take returns.
// The nodes keep running until take has returned.
func swapFiles(
	take func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (diskCopies, error),
) injector {
	return targetedIf(keepsData, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		files, err := take(ctx, env, c, nodes)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		return damage(files.replace)(ctx, env, c.step.withTarget(c.step.Target.pinnedTo(nodes)).part(0))
	})
}

// restoreOldBackup returns an injector that gives nodes an old copy of their own files. The copy is
// an atomic snapshot of a running node's disk. It equals what a kill at that time would leave, so
// the node must be able to start on it.
func restoreOldBackup(params *paramReader) injector {
	age, hasAge := params.duration("age", "how old the files are", time.Millisecond, time.Hour)
	return swapFiles(func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (diskCopies, error) {
		files, err := copyDisks(ctx, env, nodes)
		if err != nil {
			return nil, err
		}
		wait.Sleep(ctx, choose(c, "age", func(rng *rand.Rand) time.Duration {
			if hasAge {
				return age
			}
			return randomDuration(rng, time.Second, 4*time.Second)
		}))
		return files, nil
	})
}

// copyOtherMember copies the files of a node of the same kind that is not among nodes.
func copyOtherMember(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
) (diskCopies, error) {
	peers := without(env.ofKind(env.topology().Kinds.Of(nodes[0]).Name), nodes)
	if len(peers) == 0 {
		return nil, Skip("there is no other node of the same kind as %s", nodes[0])
	}
	others, err := env.eligibleNodes(peers, faultState{damaged: true})
	if err != nil {
		return nil, err
	}
	owner := choose(c, "owner", func(rng *rand.Rand) sut.NodeID {
		return others[rng.IntN(len(others))]
	})
	files, err := copyDisks(ctx, env, []sut.NodeID{owner})
	all := diskCopies{}
	for _, id := range nodes {
		all[id] = files[owner]
	}
	return all, err
}

func copyDisks(ctx context.Context, env *Env, nodes []sut.NodeID) (diskCopies, error) {
	return onHosts(env, nodes,
		func(_ sut.NodeID, disk cluster.Pod) (wire.DiskCopy, error) {
			return disk.CopyDisk(ctx)
		})
}
