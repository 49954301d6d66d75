package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// disks injects disk faults. The node accesses its data directory through a [crashfs.Disk], which
// belongs to the agent and outlives the node; each start of the node gets its own mount.
type disks struct {
	processes *processes

	mounting  sync.Mutex // one mount at a time; guards mountedAt
	mountedAt string     // in the container of a gate that stays alive; empty for nowhere

	syncfs atomic.Pointer[synccalls.Counter] // of the latest mount
	// callsAtLoad is the number of calls to the disk before it got the files of a crash state.
	callsAtLoad atomic.Int64
	outside     outsideData
	// hasImported says that the crash states come from an earlier run.
	hasImported atomic.Bool

	mu      sync.Mutex // guards the fields below
	disk    *crashfs.Disk
	missing error          // why disk is nil
	plain   string         // the backing directory, for when disk is nil
	former  crashfs.Counts // counts of the previous disks
	gate    *net.UnixListener
	// recording is nil unless crash states are captured. states captures those of disk.
	recording *crashstate.Options
	states    *crashfs.Recorder
}

func (d *disks) family() op.Family {
	return op.Family{Ability: wire.BreakDisks,
		Needs: crashfs.Device + ", fsopen and move_mount (Linux 5.2), CAP_SYS_ADMIN",
		Try:   tryMount, Close: d.close,
		Ops: map[string]op.Handler{
			wire.OpDiskOpen: op.Takes(d.open), wire.OpDiskMount: op.Takes(d.mount),
			wire.OpDiskSet: op.Takes(d.set), wire.OpDisk: d.look,
			wire.OpDiskCrash: op.Takes(d.crash), wire.OpDiskDamage: op.Takes(d.damage),
			wire.OpDiskRestore: d.restore, wire.OpDiskCopy: d.copy, failpoint.Op: op.Takes(d.trap),
		}}
}

// tryMount returns why disk faults are not supported here, or nil if they are.
func tryMount() error {
	m, err := crashfs.At("/").Mount()
	if err != nil {
		return err
	}
	return m.Close()
}

// close clears the faults. Mounts disappear with the node's mount namespace.
func (d *disks) close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.disk != nil {
		d.disk.Set(crashfs.Faults{})
	}
	if d.gate == nil {
		return nil
	}
	return d.gate.Close()
}

// counts returns the bytes, the syncs and the busy time of all disks so far. ok is false if there
// is no disk.
func (d *disks) counts() (sum crashfs.Counts, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.disk == nil {
		return sum, false
	}
	return plus(d.former, d.disk.Counts()), true
}

// backing returns the directory that holds the files of the disk. ok is false if there is no disk.
func (d *disks) backing() (dir string, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.plain, d.disk != nil
}

func plus(a, b crashfs.Counts) crashfs.Counts {
	return crashfs.Counts{Bytes: a.Bytes + b.Bytes, Syncs: a.Syncs + b.Syncs, Busy: a.Busy + b.Busy}
}

func (d *disks) opened() (*crashfs.Disk, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.missing != nil {
		return nil, wire.Errorf(wire.Unable, "disk faults are not supported here: %v", d.missing)
	}
	if d.disk == nil {
		return nil, wire.Errorf(wire.Unable, "the node's disk does not support faults")
	}
	return d.disk, nil
}

// open creates the disk and, unless the node shares the agent's mount namespace or has a gate,
// copies this program next to it as the gate.
func (d *disks) open(_ context.Context, args wire.DiskArgs) (any, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.discard(); err != nil {
		return nil, err
	}
	if args.Wipe {
		if err := wipe(args.Backing); err != nil {
			return nil, fmt.Errorf("empty %s: %w", args.Backing, err)
		}
	}
	if !args.Here {
		if err := d.listen(); err != nil {
			return nil, fmt.Errorf("open the gate: %w", err)
		}
	}
	if !args.Here && !args.HasGate {
		if err := copyGate(args.Backing, args.Libraries); err != nil {
			return nil, fmt.Errorf("copy the node's launcher to %s: %w", args.Backing, err)
		}
	}
	d.plain, d.missing = args.Backing, tryMount()
	if d.missing != nil {
		return struct{}{}, nil
	}
	disk, err := crashfs.Open(args.Backing)
	if d.disk = disk; err != nil {
		return nil, fmt.Errorf("open %s as a disk: %w", args.Backing, err)
	}
	d.addRecorder()
	return struct{}{}, nil
}

// discard drops the disk, whose undo information is no longer needed. The caller holds mu.
func (d *disks) discard() error {
	if d.disk == nil {
		return nil
	}
	if _, err := d.disk.Recover(); err != nil {
		return fmt.Errorf("discard the previous disk: %w", err)
	}
	d.former, d.disk, d.states = plus(d.former, d.disk.Counts()), nil, nil
	return nil
}

// remove unmounts and drops the disk of a node without processes.
func (d *disks) remove() error {
	err := d.unmount()
	d.replaceSyncfs(nil)
	d.mu.Lock()
	defer d.mu.Unlock()
	return errors.Join(err, d.discard())
}

// listen opens the gate's socket and keeps it open, so that a node that arrives early can wait. The
// caller holds mu.
func (d *disks) listen() (err error) {
	if d.gate == nil {
		d.gate, err = net.ListenUnix("unix", &net.UnixAddr{Name: wire.GateSocket, Net: "unix"})
	}
	return err
}

func wipe(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

// copyGate copies this program into the node's data directory, with its loader and libraries if it
// is not static; see [wire.DiskArgs].
func copyGate(backing, libraries string) (err error) {
	for name, source := range launcher.Files("/proc/self/exe", filepath.SplitList(libraries)) {
		err = errors.Join(err, launcher.CopyProgram(filepath.Join(backing, name), source))
	}
	return err
}

func result(disk *crashfs.Disk) wire.DiskResult {
	c := disk.Counts()
	return wire.DiskResult{Ills: disk.Ills(), Writes: c.Writes, Syncs: c.Syncs,
		Errors: c.Errors, Delayed: c.Delayed}
}

func (d *disks) set(_ context.Context, args wire.DiskFaults) (any, error) {
	disk, err := d.opened()
	if err != nil {
		return nil, err
	}
	disk.Set(args)
	return result(disk), nil
}

func (d *disks) trap(_ context.Context, args failpoint.Trap) (any, error) {
	disk, err := d.opened()
	if err != nil {
		return nil, err
	}
	return disk.Trap(args), nil
}

func (d *disks) look(context.Context, json.RawMessage) (any, error) {
	disk, err := d.opened()
	if err != nil {
		return nil, err
	}
	return result(disk), nil
}

// crash cuts the power, kills the node while its calls wait, and then undoes everything that was
// not synced.
func (d *disks) crash(ctx context.Context, args wire.CrashArgs) (any, error) {
	disk, err := d.opened()
	if err != nil {
		return nil, err
	}
	if args.FileSystem != "" && !slices.Contains(wire.FileSystems(), args.FileSystem) {
		return nil, wire.Errorf(wire.Refused, "unknown file system %q", args.FileSystem)
	}
	when := crashfs.Moment{Names: args.Names, After: args.After, Sync: args.Sync,
		FileSystem: args.FileSystem}
	if args.Torn {
		rng := rand.New(rand.NewPCG(args.Seed, 1))
		when.Tear = func(offset int64, size int) int { return tornAt(offset, size, rng) }
	}
	if err := disk.FailAt(ctx, args.Patience, when); err != nil {
		return nil, err
	}
	begin := time.Now()
	d.processes.Mu.Lock()
	defer d.processes.Mu.Unlock()
	syncfs := d.syncfs.Load()
	if syncfs != nil && syncfs.Count() > 0 {
		// A process writes its mapped pages when it is killed. They must not pass for those of a call.
		_, _ = d.processes.send(unix.SIGSTOP, map[procfs.Key]wire.Process{}) // the kill reports errors
		time.Sleep(synccalls.WritebackTime)
	}
	killed := map[procfs.Key]wire.Process{}
	_, err = d.processes.send(unix.SIGKILL, killed)
	disk.Release() // killed processes can end only when their calls return
	if err == nil {
		_, err = d.processes.until(ctx, unix.SIGKILL, wire.Gone)
	}
	lost, undone := disk.Recover()
	return wire.CrashResult{Bytes: lost.Bytes, Files: lost.Files, Entries: lost.Entries,
		Torn: lost.Torn, Killed: len(killed), Took: time.Since(begin),
		SyncfsUnseen: syncfs != nil && syncfs.Err() != nil}, errors.Join(err, undone)
}

// sector is the size that a disk writes atomically, in bytes.
const sector = 512

// tornAt returns how many bytes of a write reach the disk when it is torn between two sectors. It
// returns 0 if the write fits into one sector.
func tornAt(offset int64, size int, rng *rand.Rand) int {
	first := sector - int(offset%sector) // bytes written to the first sector
	if first >= size {
		return 0
	}
	return first + sector*rng.IntN((size-first+sector-1)/sector)
}

// mustBeGone returns an error if the node is still running.
func (d *disks) mustBeGone() error {
	n, err := d.processes.look()
	if err == nil && n.State != wire.Gone {
		err = wire.Errorf(wire.Refused,
			"the node is %s; its files can be damaged only after it has exited", n.State)
	}
	return err
}

func (d *disks) damage(_ context.Context, args wire.DamageArgs) (any, error) {
	disk, err := d.opened()
	if err == nil {
		err = d.mustBeGone()
	}
	if err != nil {
		return nil, err
	}
	var done crashfs.Damaged
	switch {
	case args.Kind == "replace" && args.Copy != nil:
		done, err = disk.Replace(args.Copy.Packed)
	case slices.Contains([]string{crashfs.Flip, crashfs.Truncate, crashfs.Empty}, args.Kind):
		done, err = disk.Damage(args.Kind, args.Seed)
	default:
		err = wire.Errorf(wire.Refused, "unknown kind of damage %q", args.Kind)
	}
	return wire.DamageResult(done), err
}

func (d *disks) copy(context.Context, json.RawMessage) (any, error) {
	disk, err := d.opened()
	if err != nil {
		return nil, err
	}
	packed, err := disk.Copy()
	if len(packed) > wire.MaxCopy {
		return nil, wire.Errorf(wire.Unable, "the node's files are too large to copy: the archive has "+
			"%d MiB, and the limit is %d MiB", len(packed)>>20, wire.MaxCopy>>20)
	}
	return wire.DiskCopy{Packed: packed}, err
}

func (d *disks) restore(context.Context, json.RawMessage) (any, error) {
	disk, err := d.opened()
	if err == nil {
		err = d.mustBeGone()
	}
	if err != nil {
		return nil, err
	}
	return result(disk), disk.Restore()
}
