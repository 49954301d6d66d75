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

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/synccalls"
)

// disks injects disk faults. The node accesses its data directory through a [crashfs.Disk], which
// belongs to the agent and outlives the node; each start of the node gets its own mount.
type disks struct {
	processes *processes

	mountMu sync.Mutex // one mount at a time; guards mountedAt
	// mountedAt is the disk's mount point in a reused container, where the mount outlives the node and
	// must be removed explicitly. It is empty if there is no such mount.
	mountedAt string

	syncfs atomic.Pointer[synccalls.Counter] // counts sync and syncfs calls on the latest mount
	// callsAtLoad is the number of calls that the disk had served when the last crash state was
	// loaded.
	callsAtLoad atomic.Int64
	outside     outsideData
	// hasImported is set if the crash states were imported from an earlier run.
	hasImported atomic.Bool

	mu         sync.Mutex // guards the fields below
	disk       *crashfs.Disk
	mountErr   error          // why this machine cannot mount a disk, if it cannot
	backingDir string         // holds the files; used directly if disk is nil
	pastCounts crashfs.Counts // the sum over all discarded disks
	// launcherListener accepts the launcher, which waits for the mount before it starts the node.
	launcherListener *net.UnixListener
	// recordOptions and stateRecorder are nil unless crash states are captured. Each new disk gets a
	// new recorder with the same options.
	recordOptions *crashstate.Options
	stateRecorder *crashfs.Recorder
}

func (d *disks) family() op.Family {
	return op.Family{Capability: wire.BreakDisks,
		Needs: crashfs.Device + ", fsopen and move_mount (Linux 5.2), CAP_SYS_ADMIN",
		Probe: tryMount, Close: d.close,
		Ops: map[string]op.Handler{
			wire.OpDiskOpen: op.WithArgs(d.open), wire.OpDiskMount: op.WithArgs(d.mount),
			wire.OpDiskSet: op.WithArgs(d.setFaults), wire.OpDisk: d.status,
			wire.OpDiskCrash: op.WithArgs(d.crash), wire.OpDiskDamage: op.WithArgs(d.damage),
			wire.OpDiskRestore: d.restore, wire.OpDiskCopy: d.copy,
			failpoint.Op: op.WithArgs(d.setFailpoint), failpoint.DisruptedOp: op.WithArgs(d.disrupted),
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
		d.disk.Set(wire.DiskFaults{})
	}
	if d.launcherListener == nil {
		return nil
	}
	return d.launcherListener.Close()
}

// counts returns the bytes, the syncs and the busy time of all disks so far. ok is false if there
// is no disk.
func (d *disks) counts() (sum crashfs.Counts, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.disk == nil {
		return sum, false
	}
	return addCounts(d.pastCounts, d.disk.Counts()), true
}

// backing returns the directory that holds the files of the disk. ok is false if there is no disk.
func (d *disks) backing() (dir string, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.backingDir, d.disk != nil
}

func addCounts(a, b crashfs.Counts) crashfs.Counts {
	return crashfs.Counts{Bytes: a.Bytes + b.Bytes, Syncs: a.Syncs + b.Syncs, Busy: a.Busy + b.Busy}
}

// currentDisk returns the disk, or an error that explains why there is none.
func (d *disks) currentDisk() (*crashfs.Disk, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mountErr != nil {
		return nil, wire.Errorf(wire.Unable, "disk faults are not supported here: %v", d.mountErr)
	}
	if d.disk == nil {
		return nil, wire.Errorf(wire.Unable, "the node's disk does not support faults")
	}
	return d.disk, nil
}

// open handles [wire.OpDiskOpen]: it creates the disk. If the node runs in a container that has no
// launcher yet, open also copies this program into the backing directory to serve as the launcher.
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
		if err := d.listenForLauncher(); err != nil {
			return nil, fmt.Errorf("open the gate: %w", err)
		}
	}
	if !args.Here && !args.HasGate {
		if err := copyLauncher(args.Backing, args.Libraries); err != nil {
			return nil, fmt.Errorf("copy the node's launcher to %s: %w", args.Backing, err)
		}
	}
	d.backingDir, d.mountErr = args.Backing, tryMount()
	if d.mountErr != nil {
		return struct{}{}, nil
	}
	disk, err := crashfs.Open(args.Backing)
	d.disk = disk
	if err != nil {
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
	d.pastCounts, d.disk, d.stateRecorder = addCounts(d.pastCounts, d.disk.Counts()), nil, nil
	return nil
}

// remove unmounts and discards the disk. The node must not be running.
func (d *disks) remove() error {
	err := d.unmount()
	d.replaceSyncfs(nil)
	d.mu.Lock()
	defer d.mu.Unlock()
	return errors.Join(err, d.discard())
}

// listenForLauncher opens the socket that the launcher connects to. The socket stays open, so that
// a launcher can connect before the mount is requested. The caller holds mu.
func (d *disks) listenForLauncher() (err error) {
	if d.launcherListener == nil {
		d.launcherListener, err = net.ListenUnix("unix",
			&net.UnixAddr{Name: wire.GateSocket, Net: "unix"})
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

// copyLauncher copies this program into the node's data directory, with its loader and libraries if
// it is not static; see [wire.DiskArgs].
func copyLauncher(backing, libraries string) (err error) {
	for name, source := range launcher.Files("/proc/self/exe", filepath.SplitList(libraries)) {
		err = errors.Join(err, launcher.CopyProgram(filepath.Join(backing, name), source))
	}
	return err
}

func diskResult(disk *crashfs.Disk) wire.DiskResult {
	c := disk.Counts()
	return wire.DiskResult{Ills: disk.Ills(), Writes: c.Writes, Syncs: c.Syncs,
		Errors: c.Errors, Delayed: c.Delayed}
}

func (d *disks) setFaults(_ context.Context, args wire.DiskFaults) (any, error) {
	disk, err := d.currentDisk()
	if err != nil {
		return nil, err
	}
	disk.Set(args)
	return diskResult(disk), nil
}

func (d *disks) setFailpoint(_ context.Context, args failpoint.Trap) (any, error) {
	disk, err := d.currentDisk()
	if err != nil {
		return nil, err
	}
	return disk.Trap(args), nil
}

func (d *disks) disrupted(_ context.Context, reset bool) (any, error) {
	disk, err := d.currentDisk()
	if err != nil {
		return nil, err
	}
	return disk.Disrupted(reset), nil
}

func (d *disks) status(context.Context, json.RawMessage) (any, error) {
	disk, err := d.currentDisk()
	if err != nil {
		return nil, err
	}
	return diskResult(disk), nil
}

// crash cuts the power, kills the node while its calls wait, and then undoes everything that was
// not synced.
func (d *disks) crash(ctx context.Context, args wire.CrashArgs) (any, error) {
	disk, err := d.currentDisk()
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
		when.Tear = func(offset int64, size int) int { return tornWriteLength(offset, size, rng) }
	}
	if err := disk.FailAt(ctx, args.Patience, when); err != nil {
		return nil, err
	}
	begin := time.Now()
	d.processes.Mu.Lock()
	defer d.processes.Mu.Unlock()
	syncfs := d.syncfs.Load()
	if syncfs != nil && syncfs.Count() > 0 {
		// Killing a process flushes its mapped pages. Soon after a syncfs call, the disk would attribute
		// these writes to the call and make them durable. So stop the node first, and wait until the
		// writeback of its last call is over.
		_, _ = d.processes.send(unix.SIGSTOP, map[procfs.Key]wire.Process{}) // the kill reports errors
		time.Sleep(synccalls.WritebackTime)
	}
	killed := map[procfs.Key]wire.Process{}
	_, err = d.processes.send(unix.SIGKILL, killed)
	disk.Release() // killed processes can end only when their calls return
	if err == nil {
		_, err = d.processes.signalUntil(ctx, unix.SIGKILL, wire.Gone)
	}
	lost, recoverErr := disk.Recover()
	return wire.CrashResult{Bytes: lost.Bytes, Files: lost.Files, Entries: lost.Entries,
		Torn: lost.Torn, Killed: len(killed), Took: time.Since(begin),
		SyncfsUnseen: syncfs != nil && syncfs.Err() != nil}, errors.Join(err, recoverErr)
}

// sectorSize is the size that a disk writes atomically, in bytes.
const sectorSize = 512

// tornWriteLength chooses a random sector boundary within a write, and returns the number of bytes
// before it, which reach the disk. It returns 0 if the write fits into one sector.
func tornWriteLength(offset int64, size int, rng *rand.Rand) int {
	first := sectorSize - int(offset%sectorSize) // bytes written to the first sector
	if first >= size {
		return 0
	}
	return first + sectorSize*rng.IntN((size-first+sectorSize-1)/sectorSize)
}

// checkNodeExited returns an error if the node is still running.
func (d *disks) checkNodeExited() error {
	n, err := d.processes.nodeState()
	if err == nil && n.State != wire.Gone {
		err = wire.Errorf(wire.Refused,
			"the node is %s; its files can be damaged only after it has exited", n.State)
	}
	return err
}

func (d *disks) damage(_ context.Context, args wire.DamageArgs) (any, error) {
	disk, err := d.currentDisk()
	if err == nil {
		err = d.checkNodeExited()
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
	disk, err := d.currentDisk()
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
	disk, err := d.currentDisk()
	if err == nil {
		err = d.checkNodeExited()
	}
	if err != nil {
		return nil, err
	}
	return diskResult(disk), disk.Restore()
}
