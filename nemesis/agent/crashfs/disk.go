//go:build linux

// Package crashfs is a file system that simulates power failures: it passes all calls through to a
// backing directory, and can undo everything that was not synced. It can also return errors, be
// full, be slow to sync, and catch a single call, see [Disk.Trap]. It can capture the states that
// crashes would leave, see [Disk.RecordStates].
//
// After a crash the disk contains only what Linux file systems guarantee: the synced contents of
// files, and the names that a sync has made durable. On ext4 and XFS these are usually all names
// that were created, changed or removed before the sync, on Btrfs only the names of the synced file
// or directory. Some files are written without a sync, see [undo.close] and [undo.rename].
// Everything else is undone. A sync does not reach the real disk, since the real disk does not
// fail.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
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

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"

	"golang.org/x/sys/unix"
)

// Hidden is the name of our own directory in the backing directory. The node does not see it.
const Hidden = ".raftcheck"

// Faults is the set of faults of a disk. The zero value is a healthy disk.
type Faults = wire.DiskFaults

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

// Moment says when the power fails. The zero value means as soon as there are unsynced changes.
type Moment struct {
	Tear Tear // if set, during the first write that it tears
	// Names waits until a name was created, changed or removed, and then for After more calls that
	// change or sync something. Programs that replace files must make these calls in the right order.
	Names bool
	After int
	// Sync waits for a sync, which then takes that long and never succeeds: the power fails at its
	// end. Until then the node runs on, so that it may rely on data that is not on the disk.
	Sync time.Duration
	// FileSystem is one of [wire.FileSystems], and decides which names are lost. Empty for ext4.
	FileSystem string
}

// cut is a pending power failure.
type cut struct {
	Moment
	begun   bool          // a name has changed, or a sync has begun
	reached chan struct{} // closed when the power was cut
}

// Disk is a backing directory with a record of its unsynced changes. It outlives its mounts. Its
// methods may be called concurrently.
type Disk struct {
	dir    string
	faults atomic.Pointer[failing]
	traps  traps
	states *Recorder // nil unless states are captured; set before the first mount

	writes, syncs, errors, delayed, bytes atomic.Uint64

	mu    timedMutex // guards the fields below, and serializes changes of the backing directory
	undo  undo
	whole wholeSyncs
	// dead is closed when a power failure is over; it is nil while the power is on. Calls wait for
	// it, so that the node, which is killed meanwhile, never sees an error.
	dead chan struct{}
	cut  *cut // nil if no power failure is pending
	torn int
	// fileSystem is the file system of the last power failure.
	fileSystem string
}

// failing is the current set of faults. over is closed when it is replaced.
type failing struct {
	Faults
	over chan struct{}
}

// Open returns a disk for a directory. It removes the undo files of an earlier disk.
func Open(dir string) (*Disk, error) {
	side := filepath.Join(dir, Hidden, "undo")
	if err := os.RemoveAll(side); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(side, 0o755); err != nil {
		return nil, err
	}
	d := At(dir)
	d.undo.side, d.undo.space = side, backupSpace{dir: side, free: backupMemory}
	return d, nil
}

// At returns a disk that must not be changed. It serves to test whether a disk can be mounted.
func At(dir string) *Disk {
	d := &Disk{dir: dir, undo: undo{names: newNames(), files: map[uint64]*dirty{},
		reserved: map[uint64]bool{}, changed: map[uint64]bool{}, cache: contentCache{}}}
	d.undo.released = d.undo.dropIfDeleted
	d.faults.Store(&failing{over: make(chan struct{})})
	return d
}

// Set replaces the faults. Delayed syncs return at once. A disk that begins to ignore syncs first
// saves all earlier changes, so that a power failure loses only what follows.
func (d *Disk) Set(i Faults) {
	if i.IgnoresSync {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.honoursSyncs() {
			d.undo.syncedAll()
		}
	}
	close(d.faults.Swap(&failing{i, make(chan struct{})}).over)
}

// Ills returns the current faults.
func (d *Disk) Ills() Faults { return d.faults.Load().Faults }

// Counts returns the current counts.
func (d *Disk) Counts() Counts {
	return Counts{Writes: d.writes.Load(), Syncs: d.syncs.Load(), Errors: d.errors.Load(),
		Delayed: d.delayed.Load(), Bytes: d.bytes.Load(), Busy: d.mu.used()}
}

// Fail is [Disk.FailAt] for a [Moment] with only a Tear, which may be nil.
func (d *Disk) Fail(ctx context.Context, patience time.Duration, tear Tear) error {
	return d.FailAt(ctx, patience, Moment{Tear: tear})
}

// FailAt cuts the power at the given moment, or when patience has passed. After that nothing
// changes any more and every call waits. The caller must then kill the node and call
// [Disk.Recover].
func (d *Disk) FailAt(ctx context.Context, patience time.Duration, when Moment) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.dead != nil || d.cut != nil {
		return fmt.Errorf("the power is off already or about to fail")
	}
	c := &cut{Moment: when, reached: make(chan struct{})}
	d.cut, d.torn, d.fileSystem = c, 0, cmp.Or(when.FileSystem, wire.Ext4)
	d.applySyncfs(true)
	d.undo.saveOld()
	unsynced := len(d.undo.files)+len(d.undo.journals[d.fileSystem].dirs) > 0
	if when.Tear == nil && !when.Names && when.Sync == 0 && unsynced {
		d.now()
		return nil
	}
	d.mu.Unlock()
	select {
	case <-c.reached:
	case <-ctx.Done():
	}
	d.mu.Lock()
	if d.cut == c {
		d.now()
	}
	return nil
}

// now cuts the power. The caller holds mu.
func (d *Disk) now() {
	close(d.cut.reached)
	d.cut, d.dead = nil, make(chan struct{})
}

// Release makes all waiting calls return EIO. Their processes must have been killed: a killed
// process does not see the error.
func (d *Disk) Release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.dead != nil {
		close(d.dead)
	}
}

// Recover undoes all unsynced changes, and turns the power on again. No process may be using the
// disk.
func (d *Disk) Recover() (Lost, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	// A call of syncfs does not wait like the others while the power is off. If it came after the
	// cut, the node may have acknowledged its data until it was killed.
	d.applySyncfs(true)
	lost, err := d.undo.rollBack(cmp.Or(d.fileSystem, wire.Ext4))
	lost.Torn, d.torn = d.torn, 0
	d.dead = nil
	return lost, err
}

// lock locks the mutex. If the power is off, it waits for [Disk.Release] and returns EIO instead.
func (d *Disk) lock() syscall.Errno {
	d.mu.Lock()
	e := d.powered()
	if e == 0 {
		d.applySyncfs(false)
		d.undo.saveOld()
	}
	return e
}

// powered returns 0 if the power is on. Otherwise it unlocks the mutex, waits for [Disk.Release],
// and returns EIO.
func (d *Disk) powered() syscall.Errno {
	if d.dead == nil {
		return 0
	}
	dead := d.dead
	d.mu.Unlock()
	<-dead
	return syscall.EIO
}

// syncAndFail lets a sync take as long as c says, and then cuts the power. Other syncs wait for
// that, too. The caller holds mu; syncAndFail unlocks it.
func (d *Disk) syncAndFail(c *cut) syscall.Errno {
	first := !c.begun
	c.begun = true
	d.mu.Unlock()
	end := time.After(c.Sync)
	if !first {
		end = nil
	}
	select {
	case <-end:
	case <-c.reached:
	}
	d.mu.Lock()
	if d.cut == c {
		d.now()
	}
	return d.powered()
}

// call is the kind of a call to the disk.
type call int

const (
	changesFile call = iota
	changesName
	syncs
)

// afterCall cuts the power if the call that was just made is the moment for it.
func (d *Disk) afterCall(what call) {
	switch c := d.cut; {
	case c == nil || c.Tear != nil || c.Sync > 0:
	case !c.Names:
		if what != syncs {
			d.now()
		}
	case c.begun:
		if c.After--; c.After <= 0 {
			d.now()
		}
	case what == changesName:
		if c.begun = true; c.After == 0 {
			d.now()
		}
	}
}

// fault counts an injected error and returns it.
func (d *Disk) fault(e syscall.Errno) syscall.Errno {
	d.errors.Add(1)
	return e
}

// write writes data, and saves the synced contents that it overwrites.
func (d *Disk) write(ino uint64, f *os.File, data []byte, offset int64) (int, syscall.Errno) {
	switch faults := d.Ills(); {
	case faults.Write:
		return 0, d.fault(syscall.EIO)
	case faults.Full && (faults.Copies || !hasRoom(f, offset, offset+int64(len(data)))):
		return 0, d.fault(syscall.ENOSPC)
	}
	if e := d.lock(); e != 0 {
		return 0, e
	}
	file, err := d.beforeWrite(ino, f, offset, len(data))
	if err == nil && d.cut != nil && d.cut.Tear != nil {
		if left := d.cut.Tear(offset, len(data)); left > 0 {
			return 0, d.tearWrite(ino, f, data[:left], offset)
		}
	}
	n := 0
	if err == nil {
		n, err = f.WriteAt(data, offset)
		file.bytes += int64(n)
		d.bytes.Add(uint64(n))
		d.afterCall(changesFile)
	}
	d.mu.Unlock()
	return n, errno(err)
}

// beforeWrite records what is needed to undo a write of n bytes. The caller holds mu.
func (d *Disk) beforeWrite(ino uint64, f *os.File, offset int64, n int) (*dirty, error) {
	end := offset + int64(n)
	d.writes.Add(1)
	d.undo.cache.changed(ino, span{offset, end})
	file, err := d.undo.touch(ino, f)
	if err == nil {
		err = file.write(offset, int64(n))
		if file.grown == 0 && end > file.size {
			file.grown = d.undo.journals[wire.Ext4].commits + 1
		}
	}
	return file, err
}

// hasRoom reports whether a file already has space on the disk from one offset to another: in a
// file without holes, or where it has been written. In a file with holes, space that was allocated
// and never written counts as a hole.
func hasRoom(f *os.File, from, to int64) bool {
	var st syscall.Stat_t
	if syscall.Fstat(int(f.Fd()), &st) == nil && st.Blocks*statBlock >= max(to, st.Size) {
		return true
	}
	hole, err := unix.Seek(int(f.Fd()), from, unix.SEEK_HOLE)
	return err == nil && hole >= to
}

// tearWrite writes data, the part of a torn write that reaches the disk, cuts the power, and waits.
func (d *Disk) tearWrite(ino uint64, f *os.File, data []byte, offset int64) syscall.Errno {
	n, err := f.WriteAt(data, offset)
	// Everything written to the file before has reached the disk.
	err = errors.Join(err, d.undo.synced(ino, false))
	d.now()
	if err == nil {
		d.torn = n
	}
	return d.powered()
}

// resize first saves the n bytes at the offset from, or everything after from if n is negative.
// Then it calls do, which truncates the file or allocates space.
func (d *Disk) resize(ino uint64, f *os.File, from, n int64, do func() error) syscall.Errno {
	if e := d.lock(); e != 0 {
		return e
	}
	defer d.mu.Unlock()
	file, err := d.undo.touch(ino, f)
	if err == nil {
		changed := span{from, from + n}
		if n < 0 {
			n, changed.to = max(file.size-from, 0), everything.to
		}
		d.undo.cache.changed(ino, changed)
		err = file.keep(from, n)
	}
	if err == nil {
		err = do()
		d.afterCall(changesFile)
	}
	return errno(err)
}

// sync syncs a file or a directory. With dataOnly it is fdatasync.
func (d *Disk) sync(ctx context.Context, ino uint64, dir, dataOnly bool) syscall.Errno {
	faults := d.faults.Load()
	d.syncs.Add(1)
	if faults.SyncDelay > 0 {
		d.delayed.Add(1)
		if e := block(ctx, faults.over, time.After(faults.SyncDelay)); e != 0 {
			return e
		}
	}
	if e := d.lock(); e != 0 {
		return e
	}
	if c := d.cut; c != nil && c.Sync > 0 {
		return d.syncAndFail(c)
	}
	defer d.mu.Unlock()
	defer d.afterCall(syncs)
	switch {
	case faults.Sync && dir:
		return d.fault(syscall.EIO)
	case faults.Sync:
		if had, err := d.undo.failed(ino, faults.Reverts); had || err != nil {
			return d.fault(syscall.EIO)
		}
	case d.undo.all, faults.IgnoresSync:
	case dir:
		d.undo.names.synced(ino, syncing{dir: true})
	default:
		return errno(d.undo.synced(ino, dataOnly))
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
