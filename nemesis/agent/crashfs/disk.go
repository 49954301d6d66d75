//go:build linux

// Package crashfs is a FUSE file system that simulates power failures: it passes all calls through
// to a backing directory, and can undo everything that was not synced. It can also return I/O
// errors, run out of space, delay syncs, and fail or block a single call at a failpoint; see
// [Disk.Trap]. With [Disk.RecordStates] it captures crash states: the files that a crash would
// leave.
//
// After a crash the disk contains only what Linux file systems guarantee: the synced contents of
// files, and the names that a sync has made durable. On ext4 and XFS these are usually all names
// that were created, changed or removed before the sync, on Btrfs only the names of the synced file
// or directory. Some files are written without a sync, see [undoLog.close] and [undoLog.rename].
// Everything else is undone. A sync does not reach the real disk, since the real disk does not
// fail.
package crashfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"

	"golang.org/x/sys/unix"
)

// Hidden is the name of our own directory in the backing directory. The node does not see it.
const Hidden = ".raftcheck"

// Counts counts the operations of a disk. The counts only grow.
type Counts struct {
	Writes, Syncs, Errors, Delayed uint64
	Bytes                          uint64 // written
	// Busy is how long the disk has worked on changes, including the short pauses between changes
	// that came back to back. It does not include the delays of faults.
	Busy time.Duration
}

// Lost counts what a crash undid.
type Lost struct {
	Bytes          int64 // written to files and not synced
	Files, Entries int   // files with such bytes, and unsynced changes of directories
	Torn           int   // bytes left of a torn write; 0 if no write was torn
}

// Tear returns how many bytes of a write of size bytes at offset reach the disk when the power
// fails during it; 0 if that write cannot be torn.
type Tear func(offset int64, size int) int

// Moment is the trigger of a power failure. With the zero value, the power fails as soon as there
// are unsynced changes.
type Moment struct {
	Tear Tear // if set, the power fails during the first write for which Tear returns more than 0
	// Names waits until a name was created, changed or removed, and then for After more calls that
	// change or sync something. Programs that replace files must make these calls in the right order.
	Names bool
	After int
	// Sync, if positive, makes the power fail during the next sync, after blocking it for this long.
	// The node's other threads run meanwhile, which exposes a node that relies on data before its sync
	// has returned.
	Sync time.Duration
	// FileSystem is one of [wire.FileSystems], and decides which names are lost. Empty for ext4.
	FileSystem string
}

// powerCut is a power failure that waits for its trigger.
type powerCut struct {
	Moment
	begun bool          // the name change or sync that the trigger waits for has begun
	done  chan struct{} // closed when the power was cut
}

// Disk is a backing directory with a record of its unsynced changes. It outlives its mounts. Its
// methods may be called concurrently.
type Disk struct {
	dir        string
	faults     atomic.Pointer[activeFaults]
	failpoints failpoints
	recorder   *Recorder // nil unless states are captured; set before the first mount

	writes, syncs, errors, delayed, bytes atomic.Uint64
	disrupted                             atomic.Bool // see [Disk.Disrupted]

	mu     timedMutex // guards the fields below, and serializes changes of the backing directory
	undo   undoLog
	syncfs syncfsTracker
	// powerOff is nil while the power is on. During a power failure, calls block until [Disk.Release]
	// closes it. The node has been killed by then, so it never sees an error.
	powerOff   chan struct{}
	pendingCut *powerCut // nil if no power failure is pending
	// tornBytes is the value of [Lost.Torn] for the current power failure.
	tornBytes int
	// fileSystem is the file system of the last power failure.
	fileSystem string
}

// activeFaults is the current set of faults. replaced is closed when [Disk.Set] installs another
// set, which wakes delayed syncs.
type activeFaults struct {
	wire.DiskFaults
	replaced chan struct{}
}

// Open returns a disk for a directory. It removes the undo files of an earlier disk.
func Open(dir string) (*Disk, error) {
	stashDir := filepath.Join(dir, Hidden, "undo")
	if err := os.RemoveAll(stashDir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(stashDir, 0o755); err != nil {
		return nil, err
	}
	d := At(dir)
	d.undo.stashDir, d.undo.space = stashDir, backupSpace{dir: stashDir, freeMemory: backupMemory}
	return d, nil
}

// At returns a disk for dir that has no undo directory, and so must not be written to. Use it to
// test whether a disk can be mounted.
func At(dir string) *Disk {
	d := &Disk{dir: dir, undo: undoLog{nameLog: newNameLog(), files: map[uint64]*dirtyFile{},
		preallocated: map[uint64]bool{}, changed: map[uint64]bool{}, cache: contentCache{}}}
	d.undo.onRelease = d.undo.dropIfDeleted
	d.faults.Store(&activeFaults{replaced: make(chan struct{})})
	return d
}

// Set replaces the faults. Delayed syncs return at once. A disk that begins to ignore syncs first
// saves all earlier changes, so that a power failure loses only what follows.
func (d *Disk) Set(faults wire.DiskFaults) {
	if faults.IgnoresSync {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.honoursSyncs() {
			d.undo.markAllSynced()
		}
	}
	close(d.faults.Swap(&activeFaults{faults, make(chan struct{})}).replaced)
}

// Ills returns the active faults, as installed by [Disk.Set].
func (d *Disk) Ills() wire.DiskFaults { return d.faults.Load().DiskFaults }

// Counts returns the current counts.
func (d *Disk) Counts() Counts {
	return Counts{Writes: d.writes.Load(), Syncs: d.syncs.Load(), Errors: d.errors.Load(),
		Delayed: d.delayed.Load(), Bytes: d.bytes.Load(), Busy: d.mu.busyTime()}
}

// Fail is [Disk.FailAt] for a [Moment] with only a Tear, which may be nil.
func (d *Disk) Fail(ctx context.Context, timeout time.Duration, tear Tear) error {
	return d.FailAt(ctx, timeout, Moment{Tear: tear})
}

// FailAt cuts the power when the trigger occurs, or at the latest after timeout. From then on the
// files do not change, and calls block. The caller must then kill the node, and call [Disk.Release]
// and [Disk.Recover].
func (d *Disk) FailAt(ctx context.Context, timeout time.Duration, trigger Moment) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.powerOff != nil || d.pendingCut != nil {
		return fmt.Errorf("the power is off already or about to fail")
	}
	c := &powerCut{Moment: trigger, done: make(chan struct{})}
	d.pendingCut, d.tornBytes, d.fileSystem = c, 0, cmp.Or(trigger.FileSystem, wire.Ext4)
	d.applySyncfs(true)
	d.undo.commitExpired()
	unsynced := len(d.undo.files)+len(d.undo.journals[d.fileSystem].dirs) > 0
	if trigger.Tear == nil && !trigger.Names && trigger.Sync == 0 && unsynced {
		d.cutPower()
		return nil
	}
	d.mu.Unlock()
	select {
	case <-c.done:
	case <-ctx.Done():
	}
	d.mu.Lock()
	if d.pendingCut == c {
		d.cutPower()
	}
	return nil
}

// cutPower cuts the power. The caller holds mu.
func (d *Disk) cutPower() {
	close(d.pendingCut.done)
	d.pendingCut, d.powerOff = nil, make(chan struct{})
}

// Release makes all waiting calls return EIO. Their processes must have been killed: a killed
// process does not see the error.
func (d *Disk) Release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.powerOff != nil {
		close(d.powerOff)
	}
}

// Recover undoes all unsynced changes, and turns the power on again. No process may be using the
// disk.
func (d *Disk) Recover() (Lost, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Unlike other calls, syncfs does not block while the power is off. If the node called it after
	// the power cut, the node may have acknowledged the data before it was killed, so the call must
	// count.
	d.applySyncfs(true)
	lost, err := d.undo.rollBack(cmp.Or(d.fileSystem, wire.Ext4))
	lost.Torn, d.tornBytes = d.tornBytes, 0
	d.powerOff = nil
	return lost, err
}

// lockForChange locks mu, and first records what syncfs and background writeback have made durable.
// If the power is off, it waits for [Disk.Release] and returns EIO with mu unlocked.
func (d *Disk) lockForChange() syscall.Errno {
	d.mu.Lock()
	e := d.checkPower()
	if e == 0 {
		d.applySyncfs(false)
		d.undo.commitExpired()
	}
	return e
}

// checkPower returns 0 if the power is on. Otherwise it unlocks mu, which the caller holds, waits
// for [Disk.Release], and returns EIO.
func (d *Disk) checkPower() syscall.Errno {
	if d.powerOff == nil {
		return 0
	}
	powerOff := d.powerOff
	d.mu.Unlock()
	<-powerOff
	return syscall.EIO
}

// cutPowerDuringSync blocks a sync for c.Sync and then cuts the power. Syncs that begin meanwhile
// block until the same cut. The caller holds mu; cutPowerDuringSync unlocks it.
func (d *Disk) cutPowerDuringSync(c *powerCut) syscall.Errno {
	first := !c.begun
	c.begun = true
	d.mu.Unlock()
	end := time.After(c.Sync)
	if !first {
		end = nil
	}
	select {
	case <-end:
	case <-c.done:
	}
	d.mu.Lock()
	if d.pendingCut == c {
		d.cutPower()
	}
	return d.checkPower()
}

// callKind is the kind of a call to the disk.
type callKind int

const (
	fileChangeCall callKind = iota
	nameChangeCall
	syncCall
)

// afterCall cuts the power if the call that just completed triggers the pending power failure. The
// caller holds mu.
func (d *Disk) afterCall(kind callKind) {
	switch c := d.pendingCut; {
	case c == nil || c.Tear != nil || c.Sync > 0:
	case !c.Names:
		if kind != syncCall {
			d.cutPower()
		}
	case c.begun:
		c.After--
		if c.After <= 0 {
			d.cutPower()
		}
	case kind == nameChangeCall:
		c.begun = true
		if c.After == 0 {
			d.cutPower()
		}
	}
}

// Disrupted reports whether a fault has made a call fail or hang since the last reset.
func (d *Disk) Disrupted(reset bool) bool {
	if reset {
		return d.disrupted.Swap(false)
	}
	return d.disrupted.Load()
}

// injectError counts an injected error and returns it.
func (d *Disk) injectError(e syscall.Errno) syscall.Errno {
	d.errors.Add(1)
	d.disrupted.Store(true)
	return e
}

// write writes data, and saves the synced contents that it overwrites.
func (d *Disk) write(ino uint64, f *os.File, data []byte, offset int64) (int, syscall.Errno) {
	switch faults := d.Ills(); {
	case faults.Write:
		return 0, d.injectError(syscall.EIO)
	case faults.Full && (faults.Copies || !isAllocated(f, offset, offset+int64(len(data)))):
		return 0, d.injectError(syscall.ENOSPC)
	}
	if e := d.lockForChange(); e != 0 {
		return 0, e
	}
	file, err := d.beforeWrite(ino, f, offset, len(data))
	if err == nil && d.pendingCut != nil && d.pendingCut.Tear != nil {
		if prefixLen := d.pendingCut.Tear(offset, len(data)); prefixLen > 0 {
			return 0, d.tearWrite(ino, f, data[:prefixLen], offset)
		}
	}
	n := 0
	if err == nil {
		n, err = f.WriteAt(data, offset)
		file.unsyncedBytes += int64(n)
		d.bytes.Add(uint64(n))
		d.afterCall(fileChangeCall)
	}
	d.mu.Unlock()
	return n, errno(err)
}

// beforeWrite records what is needed to undo a write of n bytes. The caller holds mu.
func (d *Disk) beforeWrite(ino uint64, f *os.File, offset int64, n int) (*dirtyFile, error) {
	end := offset + int64(n)
	d.writes.Add(1)
	d.undo.cache.invalidate(ino, span{offset, end})
	file, err := d.undo.markDirty(ino, f)
	if err == nil {
		err = file.backUpForWrite(offset, int64(n))
		if file.sizeCommit == 0 && end > file.syncedSize {
			file.sizeCommit = d.undo.journals[wire.Ext4].commits + 1
		}
	}
	return file, err
}

// isAllocated reports whether the bytes [from, to) of f already have disk space, so that writing
// them succeeds on a full disk. If the file has holes, space that was preallocated but never
// written counts as unallocated.
func isAllocated(f *os.File, from, to int64) bool {
	var st syscall.Stat_t
	if syscall.Fstat(int(f.Fd()), &st) == nil && st.Blocks*statBlock >= max(to, st.Size) {
		return true
	}
	hole, err := unix.Seek(int(f.Fd()), from, unix.SEEK_HOLE)
	return err == nil && hole >= to
}

// tearWrite writes data, the part of a torn write that reaches the disk, cuts the power, and waits
// for [Disk.Release]. The caller holds mu; tearWrite unlocks it.
func (d *Disk) tearWrite(ino uint64, f *os.File, data []byte, offset int64) syscall.Errno {
	n, err := f.WriteAt(data, offset)
	// Only this write is torn, so make its prefix and all earlier writes to the file durable.
	err = errors.Join(err, d.undo.markSynced(ino, false))
	d.cutPower()
	if err == nil {
		d.tornBytes = n
	}
	return d.checkPower()
}

// resize first saves the n bytes at the offset from, or everything after from if n is negative.
// Then it calls do, which truncates the file or allocates space.
func (d *Disk) resize(ino uint64, f *os.File, from, n int64, do func() error) syscall.Errno {
	if e := d.lockForChange(); e != 0 {
		return e
	}
	defer d.mu.Unlock()
	file, err := d.undo.markDirty(ino, f)
	if err == nil {
		changed := span{from, from + n}
		if n < 0 {
			n, changed.to = max(file.syncedSize-from, 0), wholeFile.to
		}
		d.undo.cache.invalidate(ino, changed)
		err = file.backUp(from, n)
	}
	if err == nil {
		err = do()
		d.afterCall(fileChangeCall)
	}
	return errno(err)
}

// sync syncs a file or a directory. With dataOnly it is fdatasync.
func (d *Disk) sync(ctx context.Context, ino uint64, dir, dataOnly bool) syscall.Errno {
	faults := d.faults.Load()
	d.syncs.Add(1)
	if faults.SyncDelay > 0 {
		d.delayed.Add(1)
		if faults.SyncDelay >= wire.Stall {
			d.disrupted.Store(true)
		}
		if e := blockCall(ctx, faults.replaced, time.After(faults.SyncDelay)); e != 0 {
			return e
		}
	}
	if e := d.lockForChange(); e != 0 {
		return e
	}
	if c := d.pendingCut; c != nil && c.Sync > 0 {
		return d.cutPowerDuringSync(c)
	}
	defer d.mu.Unlock()
	defer d.afterCall(syncCall)
	switch {
	case faults.Sync && dir:
		return d.injectError(syscall.EIO)
	case faults.Sync:
		if hadChanges, err := d.undo.markSyncFailed(ino, faults.Reverts); hadChanges || err != nil {
			return d.injectError(syscall.EIO)
		}
	case d.undo.keepAll, faults.IgnoresSync:
	case dir:
		d.undo.nameLog.markSynced(ino, syncInfo{dir: true})
	default:
		return errno(d.undo.markSynced(ino, dataOnly))
	}
	return 0
}

// errno returns the error number for the kernel.
func errno(err error) syscall.Errno {
	if err == nil {
		return 0
	}
	if e, ok := errors.AsType[syscall.Errno](err); ok {
		return e
	}
	return syscall.EIO
}
