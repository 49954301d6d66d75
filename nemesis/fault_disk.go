package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

func diskFaults() []fault {
	disk := func(
		name, doc string, harms history.Harms, configure configureFunc, targets ...Target,
	) fault {
		return fault{name: name, family: "disk", doc: doc, harms: harms, targets: targets,
			needs: []string{wire.BreakDisks}, nodeTrait: keepsData, configure: configure}
	}
	upToMinority := []Target{Leader, Follower, Minority}
	upToAll := []Target{Leader, Follower, Minority, All, All}
	damageFault := func(name, doc string, harms history.Harms, configure configureFunc) fault {
		f := disk(name, doc, harms|history.FailsDisk|history.CutsLinks, configure, Leader, Follower)
		f.minNodes, f.needs = 3, append(f.needs, wire.CutLinks) // a majority must be left
		return f
	}
	// These faults imitate operator errors. They are optional, because the documentation of some
	// stores permits what clients then see, such as a node forming a new cluster whose data is later
	// lost.
	operatorError := func(name, doc string, configure configureFunc) fault {
		f := damageFault(name, doc+"; then its own files are restored", history.ShortensFiles, configure)
		f.optional = true
		return f
	}
	power := disk(faultname.DiskPower, "the power fails, and unsynced data is lost",
		history.EndsProcess|history.LosesData, powerFailure(false), upToAll...)
	power.groups = []string{defaultGroup, usualGroup}
	return []fault{
		power,
		disk(faultname.DiskTorn, "the power fails during a write, which leaves a torn write",
			history.EndsProcess|history.LosesData, powerFailure(true), upToAll...),
		disk(faultname.DiskEIO, "writes or fsync fail with EIO",
			history.FailsDisk|history.LosesData,
			func(params *paramReader) injector {
				fs, _ := params.choice("fs", "the file system whose errors are simulated",
					wire.FileSystems()...)
				return breakDisk(badDisk{generate: randomIOErrors, returnsErrors: true,
					reverts: fs == wire.Btrfs, restartSurvivor: params.restartsSurvivor()})
			}, upToMinority...),
		disk("disk-read", "the node is restarted on a disk whose reads fail with EIO",
			history.FailsDisk, func(params *paramReader) injector {
				return breakDisk(badDisk{generate: readErrors, returnsErrors: true, restartFirst: true,
					restartSurvivor: params.restartsSurvivor()})
			}, upToMinority...),
		disk("disk-full", "writes fail with ENOSPC",
			history.FailsDisk|history.LosesData|history.FillsDisk,
			func(params *paramReader) injector {
				return breakDisk(badDisk{generate: randomFullDisk, returnsErrors: true,
					restartSurvivor: params.restartsSurvivor()})
			}, upToMinority...),
		disk(faultname.DiskSlow,
			"each fsync takes 20 to 300 ms longer", history.SlowsDisk, slowDisk, upToMinority...),
		disk("disk-stall", "no fsync returns until the disk is healed", history.SlowsDisk,
			noParams(breakDisk(badDisk{generate: stalledSyncs})), Leader, Leader, Follower, Minority),
		damageFault("disk-flip",
			"a bit flips in a stopped node's files; the node is started in isolation, then repaired",
			history.FailsDisk, noParams(damage(corruptFiles("flip")))),
		damageFault("disk-truncate",
			"a stopped node's file is truncated; the node is started in isolation, then repaired",
			history.ShortensFiles, noParams(damage(corruptFiles("truncate")))),
		operatorError("disk-empty",
			"a node is started in isolation without its files", noParams(damage(corruptFiles("empty")))),
		operatorError("disk-old", "a node is started in isolation with an old copy of its files",
			restoreOldBackup),
		operatorError("disk-foreign", "a node is started in isolation with another member's files",
			noParams(swapFiles(copyOtherMember))),
		disk(faultname.DiskFsync,
			"fsync fails twice, a node that exits is started again, and then the power fails",
			history.FailsDisk|history.LosesData, noParams(targetedIf(keepsData, failSyncs)),
			All, Majority, Leader, Minority),
	}
}

// diskCounts holds the counters of the disks by node.
type diskCounts map[sut.NodeID]cluster.DiskCounts

// onDisks returns an injector for a disk fault. It resolves the target to the nodes that can be put
// in the given state, reads the counters of their disks, and calls do with both. If disk faults are
// not supported, reading the counters fails before anything is changed.
//
// If none of the nodes uses its disk, the injector returns errUnusedDisk, so that the fault does
// not count as tested. It still calls do: if the store wrongly keeps its data only in memory, the
// fault exposes that bug.
func onDisks(state faultState, do func(
	ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID, before diskCounts,
) (Effect, error)) injector {
	return targetedIf(keepsData, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		before, err := env.readDisks(ctx, nodes)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		used, err := env.awaitDiskUse(ctx, nodes, before)
		if err != nil {
			return Effect{}, asSkip(err)
		}
		if nodes, err = env.eligibleNodes(nodes, state); err == nil {
			err = env.awaitMajority(ctx, c.step, sameState(nodes, state))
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
// or it writes soon. An earlier write alone proves nothing, since the node may have written only a
// PID file.
func (e *Env) awaitDiskUse(
	ctx context.Context, nodes []sut.NodeID, before diskCounts,
) (used bool, err error) {
	waitCtx, cancel := e.withTimeout(ctx, verifyTimeout)
	defer cancel()
	counts := before
	_ = poll(waitCtx, func() bool { // a timeout is not an error here
		for id, n := range counts {
			wroteAndSynced := n.Writes > 0 && n.Syncs > 0
			used = used || wroteAndSynced || n.Writes > before[id].Writes
		}
		if !used {
			counts, err = e.readDisks(ctx, nodes)
		}
		return used || err != nil
	})
	return used, err
}

func (e *Env) readDisks(ctx context.Context, nodes []sut.NodeID) (diskCounts, error) {
	return onHosts(e, nodes,
		func(_ sut.NodeID, disk cluster.Pod) (cluster.DiskCounts, error) {
			return disk.DiskCounts(ctx)
		})
}

// diskMechanism makes disks return errors or respond late.
func diskMechanism() mechanism {
	return mechanism{name: "disk",
		usedBy: func(s faultState) bool { return s.disk != wire.DiskFaults{} },
		apply: withHost(func(
			ctx context.Context, host cluster.Pod, combined, _ faultState,
		) error {
			_, err := host.BreakDisk(ctx, combined.disk)
			return err
		})}
}

const (
	// powerWait is how long a power failure waits for unsynced changes.
	powerWait = 300 * time.Millisecond
	// renameWait is how long a power failure waits for a file to be created or renamed.
	renameWait = time.Second
	// maxReplaceCalls is the most calls that a store needs to replace a file, such as a snapshot.
	maxReplaceCalls = 8
)

// powerFailure reads the parameters of [failPower].
func powerFailure(torn bool) configureFunc {
	return func(params *paramReader) injector {
		fs, _ := params.choice("fs", "the file system to simulate", wire.FileSystems()...)
		return failPower(torn, fs)
	}
}

// failPower returns an injector that kills processes and discards everything that they had not
// synced. If torn is set, the power fails in the middle of a write. If fileSystem is empty, one is
// chosen at random. Healing starts the processes again.
func failPower(torn bool, fileSystem string) injector {
	dead := faultState{process: cluster.Kill}
	return onDisks(dead, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		failure := choose(c, "moment", func(rng *rand.Rand) wire.CrashArgs {
			// Patience is the longest wait for the disk activity that triggers the power failure.
			failure := wire.CrashArgs{Patience: powerWait, Torn: torn, Seed: rng.Uint64()}
			// Without torn, half of the power failures wait for a directory change, and a quarter
			// wait for an fsync to interrupt.
			switch kind := rng.IntN(4); {
			case torn:
				failure.Patience = env.Pace.Extend(verifyTimeout)
			case kind < 2:
				// Wait for a directory change (Names), and then for a number of further calls (After).
				failure.Names, failure.After, failure.Patience = true, rng.IntN(maxReplaceCalls), renameWait
			case kind == 2:
				// Sync is the duration of the interrupted fsync, which is as long as on a busy disk.
				failure.Sync = randomDuration(rng, 5*time.Millisecond, 100*time.Millisecond)
			}
			all := wire.FileSystems()
			failure.FileSystem = cmp.Or(fileSystem, all[rng.IntN(len(all))])
			return failure
		})
		env.faults.set(c.step.partID(), sameState(nodes, dead)) // the power failure kills them
		eff := Effect{Nodes: nodes, Undo: env.undo(c.step.partID())}
		lost, err := env.cutPower(ctx, nodes, failure)
		tornWrites := 0
		for _, loss := range lost {
			tornWrites += loss.Torn
		}
		if err == nil && torn && tornWrites == 0 {
			err = fmt.Errorf("the power failed, but no write was torn: no node wrote for %v",
				env.Pace.Extend(verifyTimeout))
		}
		if err == nil {
			eff.Evidence = map[string]any{"lost": lost, "file_system": failure.FileSystem}
		}
		return eff, asSkip(err)
	})
}

// cutPower cuts the power of nodes, and returns what each has lost.
func (e *Env) cutPower(
	ctx context.Context, nodes []sut.NodeID, failure wire.CrashArgs,
) (map[sut.NodeID]wire.CrashResult, error) {
	return onHosts(e, nodes, func(id sut.NodeID, disk cluster.Pod) (wire.CrashResult, error) {
		lost, err := disk.FailPower(ctx, failure)
		if err == nil {
			err = checkProcess(ctx, e, id, cluster.Gone)
		}
		return lost, err
	})
}

// badDisk describes a disk that returns errors or responds late.
type badDisk struct {
	generate        func(*rand.Rand) wire.DiskFaults
	returnsErrors   bool // the disk returns errors to the node, see [Env.repairDisks]
	restartSurvivor bool // restart a node that survives the errors
	restartFirst    bool // restart the node on the broken disk, so that it has to read
	reverts         bool // after a failed fsync, reads return the old data, as on Btrfs
}

func randomIOErrors(rng *rand.Rand) wire.DiskFaults {
	n := rng.IntN(3)
	return wire.DiskFaults{Write: n != 1, Sync: n != 0}
}

func readErrors(*rand.Rand) wire.DiskFaults { return wire.DiskFaults{Read: true} }

// randomFullDisk returns a full disk. Half of these disks are copy-on-write (Copies), so that even
// overwriting allocated space fails.
func randomFullDisk(rng *rand.Rand) wire.DiskFaults {
	return wire.DiskFaults{Full: true, Copies: rng.IntN(2) == 0}
}

// slowDisk reads the parameters of a slow disk.
func slowDisk(params *paramReader) injector {
	delay, _ := params.duration("delay", "the delay of each fsync", time.Millisecond, time.Second)
	return breakDisk(badDisk{generate: func(rng *rand.Rand) wire.DiskFaults {
		random := time.Duration(20+rng.IntN(281)) * time.Millisecond
		return wire.DiskFaults{SyncDelay: cmp.Or(delay, random)}
	}})
}

// mayHang reports whether a thread of the node may wait for its disk until a fault is healed. Its
// process can be killed and paused, but neither frozen nor traced.
func (s faultState) mayHang() bool {
	return s.disk.SyncDelay >= wire.Stall || s.declaredHarms.Any(failpointArmed.declaredHarms)
}

func stalledSyncs(*rand.Rand) wire.DiskFaults {
	return wire.DiskFaults{SyncDelay: wire.Stall}
}

// preallocationWait is how long a store may use preallocated space on a full disk. After that all
// writes fail.
const preallocationWait = time.Second

// breakDisk returns an injector for a bad disk.
func breakDisk(bad badDisk) injector {
	// failingDisk stands in for any bad disk, even a slow disk. It is never applied, and serves only
	// to choose eligible nodes and to wait until a majority would be left.
	failingDisk := faultState{disk: wire.DiskFaults{Write: true}}
	return onDisks(failingDisk, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		before diskCounts,
	) (Effect, error) {
		state, step := faultState{disk: choose(c, "disk", bad.generate)}, c.step
		state.disk.Reverts = bad.reverts
		eff := Effect{Nodes: nodes, Undo: func(ctx context.Context) (any, error) {
			return nil, env.repairDisks(ctx, step, nodes, bad)
		}}
		err := env.apply(ctx, step.partID(), sameState(nodes, state))
		if err == nil && bad.restartFirst {
			err = inParallel(nodes, func(id sut.NodeID) error {
				return killAndStart(ctx, env.Cluster.Host(id))
			})
		}
		eff.InForce = time.Now() // the fault is active from now on; its evidence comes later
		hits := map[sut.NodeID]uint64{}
		if err == nil && state.disk.Full && !state.disk.Copies {
			hits, err = env.awaitDiskErrors(ctx, nodes, before, preallocationWait)
			if err == nil && len(hits) == 0 {
				// No call failed, so the store seems to write into preallocated space. Simulate
				// copy-on-write, which makes those writes fail too.
				state.disk.Copies = true
				err = env.apply(ctx, step.partID(), sameState(nodes, state))
			}
		}
		if err == nil && len(hits) == 0 {
			hits, err = env.awaitDiskErrors(ctx, nodes, before, verifyTimeout)
		}
		switch {
		case err != nil:
			return eff, asSkip(err)
		case len(hits) == 0:
			return eff, fmt.Errorf("no disk call failed or was delayed within %v",
				env.Pace.Extend(verifyTimeout))
		}
		eff.Evidence = map[string]any{"ills": state.disk, "calls_hit": hits}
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
	waitCtx, cancel := e.withTimeout(ctx, limit)
	defer cancel()
	_ = poll(waitCtx, func() bool { // a timeout is not an error here
		var counts diskCounts
		counts, err = e.readDisks(ctx, nodes)
		hits = map[sut.NodeID]uint64{}
		for id, n := range counts {
			if hit := n.Errors + n.Delayed - before[id].Errors - before[id].Delayed; hit > 0 {
				hits[id] = hit
			}
		}
		return err != nil || len(hits) == len(nodes)
	})
	return hits, err
}

// failSyncs tests that nodes do not rely on data whose fsync has failed. The file system never
// writes such data, although the next fsync succeeds, and although even a restarted process still
// reads the data from the page cache. The fault has four phases:
//  1. fsync fails.
//  2. fsync works, and nodes that exited are restarted, so they have time to rely on the data.
//  3. fsync fails again.
//  4. The power fails, which empties the cache.
func failSyncs(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
	pause := func(name string, low, high time.Duration) {
		generate := func(rng *rand.Rand) time.Duration { return randomDuration(rng, low, high) }
		wait.Sleep(ctx, choose(c, name, generate))
	}
	step := c.step.withTarget(c.step.Target.pinnedTo(nodes))
	syncFails := func(*rand.Rand) wire.DiskFaults { return wire.DiskFaults{Sync: true} }
	broken, err := breakDisk(badDisk{generate: syncFails})(ctx, env, step.part(0))
	if err != nil {
		return broken, err
	}
	pause("fails", 300*time.Millisecond, time.Second) // clients keep writing
	if _, err := broken.Undo(ctx); err != nil {
		return broken, fmt.Errorf("let fsync succeed again: %w", err)
	}
	pause("works", 200*time.Millisecond, time.Second) // clients are told that their writes are durable
	failingStates := sameState(nodes, faultState{disk: wire.DiskFaults{Sync: true}})
	if err := env.apply(ctx, step.part(0).partID(), failingStates); err != nil {
		return broken, err
	}
	pause("fails again", 300*time.Millisecond, time.Second)
	fileSystem := choose(c, "file system", func(rng *rand.Rand) string {
		return []string{wire.Ext4, wire.XFS}[rng.IntN(2)] // Btrfs drops such data from the cache, too
	})
	powerCut, err := failPower(false, fileSystem)(ctx, env, step.part(1))
	both := combineEffects(broken, powerCut)
	both.Nodes = nodes
	both.Evidence = map[string]any{"fsync": broken.Evidence, "power": powerCut.Evidence}
	return both, errors.Join(err, env.apply(ctx, step.part(0).partID(), nil))
}
