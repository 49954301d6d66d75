package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func disks() []fault {
	disk := func(
		name, doc string, harms history.Harms, configure func(*settings) injector, targets ...Target,
	) fault {
		return fault{name: name, family: "disk", doc: doc, harms: harms, targets: targets,
			needs: []string{wire.BreakDisks}, requires: keepsData, configure: configure}
	}
	some := []Target{Leader, Follower, Minority}
	most := []Target{Leader, Follower, Minority, All, All}
	damaged := func(name, doc string, harms history.Harms, configure func(*settings) injector) fault {
		f := disk(name, doc, harms|history.FailsDisk|history.CutsLinks, configure, Leader, Follower)
		f.min, f.needs = 3, append(f.needs, wire.CutLinks) // a majority must be left
		return f
	}
	// Operators make these mistakes. The documentation of some stores permits the behaviour that
	// clients then see, such as a node forming a new cluster whose data is later lost.
	mistake := func(name, doc string, configure func(*settings) injector) fault {
		f := damaged(name, doc+"; then its own files are restored", history.ShortensFiles, configure)
		f.optional = true
		return f
	}
	power := disk(faultname.DiskPower, "the power fails, and unsynced data is lost",
		history.EndsProcess|history.LosesData, powerFailure(false), most...)
	power.usual = true
	return []fault{
		power,
		disk(faultname.DiskTorn, "the power fails during a write, which leaves a torn write",
			history.EndsProcess|history.LosesData, powerFailure(true), most...),
		disk(faultname.DiskEIO, "writes or fsync fail with EIO",
			history.FailsDisk|history.LosesData,
			func(s *settings) injector {
				fs, _ := s.choice("fs", "the file system whose errors are simulated", wire.FileSystems()...)
				return breakDisk(badDisk{draw: failing, fails: true, reverts: fs == wire.Btrfs,
					restart: s.restartsSurvivor()})
			}, some...),
		disk("disk-read", "the node is restarted on a disk whose reads fail with EIO",
			history.FailsDisk,
			func(s *settings) injector {
				return breakDisk(badDisk{draw: unreadable, fails: true, reread: true,
					restart: s.restartsSurvivor()})
			}, some...),
		disk("disk-full", "writes fail with ENOSPC",
			history.FailsDisk|history.LosesData|history.FillsDisk,
			func(s *settings) injector {
				return breakDisk(badDisk{draw: full, fails: true, restart: s.restartsSurvivor()})
			}, some...),
		disk(faultname.DiskSlow,
			"each fsync takes 20 to 300 ms longer", history.SlowsDisk, slowDisk, some...),
		disk("disk-stall", "no fsync returns until the disk is healed", history.SlowsDisk,
			fixed(breakDisk(badDisk{draw: stalled})), Leader, Leader, Follower, Minority),
		damaged("disk-flip",
			"a bit flips in a stopped node's files; the node is started in isolation, then repaired",
			history.FailsDisk, fixed(damage(inFiles("flip")))),
		damaged("disk-truncate",
			"a stopped node's file is truncated; the node is started in isolation, then repaired",
			history.ShortensFiles, fixed(damage(inFiles("truncate")))),
		mistake("disk-empty",
			"a node is started in isolation without its files", fixed(damage(inFiles("empty")))),
		mistake("disk-old", "a node is started in isolation with an old copy of its files", backup),
		mistake("disk-foreign", "a node is started in isolation with another member's files",
			fixed(swap(copyOtherMember))),
		disk(faultname.DiskFsync,
			"fsync fails twice, a node that exits is started again, and then the power fails",
			history.FailsDisk|history.LosesData, fixed(aimedAt(keepsData, failSyncs)),
			All, Majority, Leader, Minority),
	}
}

// diskCounts holds the counters of the disks by node.
type diskCounts map[sut.NodeID]cluster.DiskCounts

// onDisks returns an injector that resolves the target to the nodes to which h can be applied, and
// reads the counters of their disks. Reading them fails if disk faults are not supported, before
// anything is changed.
//
// A fault does not count if none of its nodes uses its disk. It is injected nevertheless, since it
// exposes a store that should have written.
func onDisks(h impact, do func(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID, before diskCounts,
) (Effect, error)) injector {
	return aimedAt(keepsData, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		before, err := env.readDisks(ctx, nodes)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		used, err := env.awaitDiskUse(ctx, nodes, before)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		if nodes, err = env.reachable(nodes, h); err == nil {
			err = env.awaitMajority(ctx, c.step, forEach(nodes, h))
		}
		if err != nil {
			return Effect{}, err
		}
		eff, err := do(ctx, env, c, nodes, before)
		switch {
		case used:
			return eff, err
		case err == nil:
			return eff, errUnusedDisk
		}
		return eff, fmt.Errorf("%w (%w)", errUnusedDisk, err)
	})
}

var errUnusedDisk = errors.New("the store writes no data to the disk under test; set node.data " +
	"to the directory in which it keeps its data, with no other volume below it, or choose " +
	"--faults without disk faults")

// awaitDiskUse reports whether any of the nodes keeps data on its disk: it has written and synced,
// or it writes soon. An earlier write alone proves nothing, since it may be that of a PID file.
func (e *Env) awaitDiskUse(
	ctx context.Context, nodes []sut.NodeID, before diskCounts,
) (used bool, err error) {
	limited, cancel := e.within(ctx, verifyLimit)
	defer cancel()
	now := before
	_ = poll(limited, func() bool { // reaching the limit is a valid result
		for id, n := range now {
			used = used || n.Writes > 0 && n.Syncs > 0 || n.Writes > before[id].Writes
		}
		if !used {
			now, err = e.readDisks(ctx, nodes)
		}
		return used || err != nil
	})
	return used, err
}

func (e *Env) readDisks(ctx context.Context, nodes []sut.NodeID) (diskCounts, error) {
	return onHosts(e, nodes,
		func(_ sut.NodeID, disk cluster.DiskBreaker) (cluster.DiskCounts, error) {
			return disk.DiskCounts(ctx)
		})
}

// breakingDisks is the kind of impact that makes disks return errors or respond late.
func breakingDisks() kind {
	return kind{name: "disk", in: func(h impact) bool { return h.disk != cluster.DiskFaults{} },
		apply: withHost(func(ctx context.Context, host cluster.DiskBreaker, sum, _ impact) error {
			_, err := host.BreakDisk(ctx, sum.disk)
			return err
		})}
}

const (
	// powerWait is how long a power failure waits for unsynced changes.
	powerWait = 300 * time.Millisecond
	// renameWait is how long it waits for a file to be created or renamed, and replaceCalls the
	// largest number of calls with which a store replaces a file, such as a snapshot.
	renameWait   = time.Second
	replaceCalls = 8
)

// powerFailure reads the parameters of [failPower].
func powerFailure(torn bool) func(*settings) injector {
	return func(s *settings) injector {
		fs, _ := s.choice("fs", "the file system to simulate", wire.FileSystems()...)
		return failPower(torn, fs)
	}
}

// failPower returns an injector that kills processes and undoes everything that they had not
// synced; with torn, in the middle of a write. The file system is chosen at random if it is empty.
// Healing starts the processes again.
func failPower(torn bool, fileSystem string) injector {
	dead := impact{process: cluster.Kill}
	return onDisks(dead, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		how := choose(c, "moment", func(rng *rand.Rand) cluster.PowerFailure {
			how := cluster.PowerFailure{Patience: powerWait, Torn: torn, Seed: rng.Uint64()}
			// Without torn, half of the power failures wait for a directory change, and a quarter
			// wait for an fsync to interrupt.
			switch kind := rng.IntN(4); {
			case torn:
				how.Patience = env.Pace.Extend(verifyLimit)
			case kind < 2:
				how.Names, how.After, how.Patience = true, rng.IntN(replaceCalls), renameWait
			case kind == 2:
				how.Sync = between(rng, 5*time.Millisecond, 100*time.Millisecond) // as on a busy disk
			}
			all := wire.FileSystems()
			how.FileSystem = cmp.Or(fileSystem, all[rng.IntN(len(all))])
			return how
		})
		env.ledger.set(c.step.piece(), forEach(nodes, dead)) // the power failure kills them
		eff := Effect{Nodes: nodes, Undo: env.undo(c.step.piece())}
		lost, err := env.cutPower(ctx, nodes, how)
		tornWrites := 0
		for _, took := range lost {
			tornWrites += took.Torn
		}
		if err == nil && torn && tornWrites == 0 {
			err = fmt.Errorf("the power failed, but no write was torn: no node wrote for %v",
				env.Pace.Extend(verifyLimit))
		}
		if err == nil {
			eff.Evidence = map[string]any{"lost": lost, "file_system": how.FileSystem}
		}
		return eff, asSkip(err)
	})
}

// cutPower cuts the power of nodes, and returns what each has lost.
func (e *Env) cutPower(
	ctx context.Context, nodes []sut.NodeID, how cluster.PowerFailure,
) (map[sut.NodeID]cluster.PowerLost, error) {
	return onHosts(e, nodes, func(id sut.NodeID, disk cluster.DiskBreaker) (cluster.PowerLost, error) {
		lost, err := disk.FailPower(ctx, how)
		if err == nil {
			err = expect(ctx, e, id, cluster.Gone)
		}
		return lost, err
	})
}

// badDisk describes a disk that returns errors or responds late.
type badDisk struct {
	draw    func(*rand.Rand) cluster.DiskFaults
	fails   bool // the disk returns errors to the node, see [Env.repairDisks]
	restart bool // restart a node that survives the errors
	reread  bool // restart the node on the broken disk, so that it has to read
	reverts bool // data that could not be written cannot be read either
}

func failing(rng *rand.Rand) cluster.DiskFaults {
	n := rng.IntN(3)
	return cluster.DiskFaults{Write: n != 1, Sync: n != 0}
}

func unreadable(*rand.Rand) cluster.DiskFaults { return cluster.DiskFaults{Read: true} }

func full(rng *rand.Rand) cluster.DiskFaults {
	return cluster.DiskFaults{Full: true, Copies: rng.IntN(2) == 0}
}

// slowDisk reads the parameters of a slow disk.
func slowDisk(s *settings) injector {
	delay, _ := s.duration("delay", "the delay of each fsync", time.Millisecond, time.Second)
	return breakDisk(badDisk{draw: func(rng *rand.Rand) cluster.DiskFaults {
		drawn := time.Duration(20+rng.IntN(281)) * time.Millisecond
		return cluster.DiskFaults{SyncDelay: cmp.Or(delay, drawn)}
	}})
}

// mayHang reports whether a thread of the node may wait for its disk until a fault is healed. Its
// process can be killed and paused, but neither frozen nor traced.
func (h impact) mayHang() bool {
	return h.disk.SyncDelay >= wire.Stall || h.declared.Any(trapped.declared)
}

func stalled(*rand.Rand) cluster.DiskFaults { return cluster.DiskFaults{SyncDelay: wire.Stall} }

// preallocationWait is how long a store may use preallocated space on a full disk. After that all
// writes fail.
const preallocationWait = time.Second

// breakDisk returns an injector for a bad disk.
func breakDisk(bad badDisk) injector {
	failingDisk := impact{disk: cluster.DiskFaults{Write: true}}
	return onDisks(failingDisk, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		before diskCounts,
	) (Effect, error) {
		h, step := impact{disk: choose(c, "disk", bad.draw)}, c.step
		h.disk.Reverts = bad.reverts
		eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
			return nil, env.repairDisks(ctx, step, nodes, bad)
		}}
		err := env.impose(ctx, step.piece(), forEach(nodes, h))
		if err == nil && bad.reread {
			err = each(nodes, func(id sut.NodeID) error { return killAndStart(ctx, env.Cluster.Host(id)) })
		}
		eff.InForce = time.Now()
		hits := map[sut.NodeID]uint64{}
		if err == nil && h.disk.Full && !h.disk.Copies {
			hits, err = env.awaitDiskErrors(ctx, nodes, before, preallocationWait)
			if err == nil && len(hits) == 0 {
				h.disk.Copies = true
				err = env.impose(ctx, step.piece(), forEach(nodes, h))
			}
		}
		if err == nil && len(hits) == 0 {
			hits, err = env.awaitDiskErrors(ctx, nodes, before, verifyLimit)
		}
		switch {
		case err != nil:
			return eff, asSkip(err)
		case len(hits) == 0:
			return eff, fmt.Errorf("no disk call failed or was delayed within %v",
				env.Pace.Extend(verifyLimit))
		}
		eff.Evidence = map[string]any{"ills": h.disk, "calls_hit": hits}
		return eff, nil
	})
}

// killAndStart restarts a node. It ignores an error of the start, since a node may refuse to start
// on a broken disk.
func killAndStart(ctx context.Context, host cluster.Host) error {
	if err := host.Signal(ctx, cluster.Kill); err != nil {
		return err
	}
	_ = host.Start(ctx)
	return nil
}

// awaitDiskErrors waits until every node has had a disk call that failed or was delayed, and
// returns the number of such calls by node, without the nodes that had none within limit.
func (e *Env) awaitDiskErrors(
	ctx context.Context, nodes []sut.NodeID, before diskCounts, limit time.Duration,
) (hits map[sut.NodeID]uint64, err error) {
	limited, cancel := e.within(ctx, limit)
	defer cancel()
	_ = poll(limited, func() bool { // reaching the limit is a valid result
		var now diskCounts
		now, err = e.readDisks(ctx, nodes)
		hits = map[sut.NodeID]uint64{}
		for id, n := range now {
			if hit := n.Errors + n.Delayed - before[id].Errors - before[id].Delayed; hit > 0 {
				hits[id] = hit
			}
		}
		return err != nil || len(hits) == len(nodes)
	})
	return hits, err
}

// failSyncs makes fsync fail, and later the power. After a failed fsync the file system drops the
// data that it could not write, and the next fsync succeeds nevertheless. So a node must not rely
// on that data. Neither must its next process, which still reads the data from the cache. That
// process gets some time to rely on the data; then fsync fails again, and soon afterwards the power
// fails.
func failSyncs(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	pause := func(name string, low, high time.Duration) {
		draw := func(rng *rand.Rand) time.Duration { return between(rng, low, high) }
		wait.Sleep(ctx, choose(c, name, draw))
	}
	step := c.step.at(c.step.Target.exactly(nodes))
	syncFails := func(*rand.Rand) cluster.DiskFaults { return cluster.DiskFaults{Sync: true} }
	broken, err := breakDisk(badDisk{draw: syncFails})(ctx, env, step.part(0))
	if err != nil {
		return broken, err
	}
	pause("fails", 300*time.Millisecond, time.Second) // clients keep writing
	if _, err := broken.Undo(ctx); err != nil {
		return broken, fmt.Errorf("let fsync succeed again: %w", err)
	}
	pause("works", 200*time.Millisecond, time.Second) // clients are told that their writes are durable
	again := forEach(nodes, impact{disk: cluster.DiskFaults{Sync: true}})
	if err := env.impose(ctx, step.part(0).piece(), again); err != nil {
		return broken, err
	}
	pause("fails again", 300*time.Millisecond, time.Second)
	fileSystem := choose(c, "file system", func(rng *rand.Rand) string {
		return []string{wire.Ext4, wire.XFS}[rng.IntN(2)] // Btrfs drops such data from the cache, too
	})
	off, err := failPower(false, fileSystem)(ctx, env, step.part(1))
	both := together(broken, off)
	both.Nodes = nodes
	both.Evidence = map[string]any{"fsync": broken.Evidence, "power": off.Evidence}
	return both, errors.Join(err, env.impose(ctx, step.part(0).piece(), nil))
}
