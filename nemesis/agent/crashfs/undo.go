//go:build linux

package crashfs

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// blockSize is the unit in which old contents are saved, in bytes.
const blockSize = 4096

// undo holds what is needed to return the backing directory to its synced state: the contents of
// files here, their names in [names]. It is guarded by the mutex of its [Disk].
type undo struct {
	names
	files map[uint64]*dirty // files with unsynced contents, by inode
	// reserved is the set of files that have used fallocate. Writing to preallocated space changes
	// metadata, too: the file system records that the space has been written.
	reserved map[uint64]bool
	// changed is the set of files whose contents or attributes have changed since their last sync.
	changed map[uint64]bool
	// all keeps the record of all changes, as if nothing was ever written to the disk.
	all   bool
	space backupSpace
	swept time.Time // when saveOld last looked at all files
	// cache is empty unless crash states are captured.
	cache contentCache
}

// dirty is a file with unsynced changes.
type dirty struct {
	f    *os.File // our own descriptor, so that a deleted file can be restored, too
	size int64    // at the last sync
	room int64    // space on the disk at the last sync
	old  backup   // of the blocks that have changed since
	// lost is the set of blocks that a sync failed to write. The kernel then considers them clean:
	// another sync writes them only if they change again.
	lost    spans
	bytes   int64     // written since the last sync
	moved   bool      // changed since the last sync, even if that failed
	since   time.Time // the first of these changes
	emptied bool      // it was cut to length 0
	// begun lists the file systems that began to write the contents although nobody synced them.
	begun []string
	// grown is the number of the commit of ext4 that saves a new length; 0 for none.
	grown int
}

// touch returns the record of unsynced changes of f, which is about to change, and creates the
// record if necessary. f must be open for reading and writing.
func (u *undo) touch(ino uint64, f *os.File) (_ *dirty, err error) {
	u.changed[ino] = true
	d := u.files[ino]
	if d == nil {
		if d, err = u.newDirty(f); err != nil {
			return nil, err
		}
		u.files[ino] = d
	}
	if len(d.begun) > 0 { // what a file system began to write does not include this change
		d.since = time.Time{}
	}
	err = u.writeBack(d)
	if !d.moved {
		d.moved, d.since = true, u.clock()
	}
	return d, err
}

func (u *undo) newDirty(f *os.File) (*dirty, error) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "dup", Path: f.Name(), Err: err}
	}
	own := os.NewFile(uintptr(fd), f.Name())
	st, err := own.Stat()
	if err != nil {
		return nil, errors.Join(err, own.Close())
	}
	return &dirty{f: own, size: st.Size(), room: room(st), old: backup{space: &u.space}}, nil
}

// keep saves the synced contents of the n bytes at offset, which are about to change.
func (d *dirty) keep(offset, n int64) error {
	return d.old.save(d.f, span{offset, min(offset+n, d.size)}, d.size)
}

// write is keep for a write. It also records the new blocks, since a sync must write them.
func (d *dirty) write(offset, n int64) error {
	blocks := span{offset, offset + n}.blocks()
	d.lost.remove(blocks)
	return d.old.save(d.f, blocks, d.size)
}

// drop forgets the changes of a file.
func (u *undo) drop(ino uint64) {
	d := u.files[ino]
	_, _ = d.old.keepOnly(nil, 0), d.f.Close() // only needed for undoing changes
	delete(u.files, ino)
}

// dropIfDeleted forgets the changes of a file that has no name and cannot get one back. Its
// descriptor would keep its space in use.
func (u *undo) dropIfDeleted(ino uint64) {
	var st unix.Stat_t
	if d := u.files[ino]; d != nil && unix.Fstat(int(d.f.Fd()), &st) == nil && st.Nlink == 0 {
		u.drop(ino)
	}
}

// close records that a file was closed. If a program has truncated and rewritten the file, every
// file system starts to write it without a sync.
func (u *undo) close(ino uint64) {
	if d := u.files[ino]; d != nil && d.emptied {
		d.begun = wire.FileSystems()
	}
}

// rename renames a file or a directory. If a file replaces another file, every file system but XFS
// starts to write it without a sync.
func (u *undo) rename(fromDir, from, toDir, to string) error {
	replaces := inodeOf(filepath.Join(toDir, to)) != 0
	err := u.names.rename(fromDir, from, toDir, to)
	if d := u.files[inodeOf(filepath.Join(toDir, to))]; err == nil && d != nil && replaces {
		d.begun = []string{wire.Ext4, wire.Btrfs}
	}
	return err
}

// isWritten reports whether a file system has the contents of a file that nobody synced. It has
// them with the file's name; Btrfs may still have what was synced before.
func (d *dirty) isWritten(ino uint64, j *journal, fileSystem string) bool {
	return slices.Contains(d.begun, fileSystem) && !j.involves(ino) &&
		(fileSystem != wire.Btrfs || d.size == 0)
}

// writeBack does what the kernel does with old changes: it writes them although nobody asks for it.
func (u *undo) writeBack(d *dirty) error {
	if u.all || !d.moved || u.clock().Sub(d.since) < dirtyInterval {
		return nil
	}
	_, _, err := d.written()
	return err
}

// saveOld records what Linux has written by now although nobody asked for it. It is called before
// each change, which must not be saved with the old changes.
func (u *undo) saveOld() {
	if u.all {
		return
	}
	u.names.saveOld()
	if now := u.clock(); now.Sub(u.swept) >= time.Second {
		u.swept = now
		for ino, d := range u.files {
			// After an error the record stays, and the next change of the file reports the error.
			if u.writeBack(d) == nil && !d.moved && len(d.old.saved) == 0 {
				u.drop(ino)
			}
		}
	}
}

// revert returns the file to its synced contents.
func (d *dirty) revert() error {
	err := errors.Join(d.f.Truncate(d.size), d.old.restore(d.f, d.size))
	if d.room*statBlock >= d.size {
		// The file had no holes, so a full disk must not keep the node from writing to it. If the file
		// system cannot preallocate space, the backup has had no holes either.
		_ = unix.Fallocate(int(d.f.Fd()), 0, 0, d.size)
	}
	return err
}

// failed records that a sync failed to write the changes.
func (d *dirty) failed() {
	d.moved, d.lost = false, slices.Clone(d.old.saved)
}

// written records that a sync has written the changes since the last sync. all reports whether the
// whole file is now on the disk: blocks that an earlier sync has lost are not, although the file
// has its full length. inPlace reports whether only contents have changed, not the size.
func (d *dirty) written() (all, inPlace bool, err error) {
	st, err := d.f.Stat()
	if err != nil {
		return false, false, err
	}
	inPlace = st.Size() == d.size && room(st) == d.room
	d.size, d.room, d.bytes, d.moved = st.Size(), room(st), 0, false
	d.emptied, d.begun, d.grown = false, nil, 0
	d.lost.remove(span{span{0, d.size}.blocks().to, math.MaxInt64})
	for _, s := range d.lost {
		d.bytes += min(s.to, d.size) - s.from
	}
	return len(d.lost) == 0, inPlace, d.old.keepOnly(d.lost, d.size)
}

// synced records that the contents of a file and some names are on the disk. What an earlier sync
// has lost stays lost.
func (u *undo) synced(ino uint64, dataOnly bool) error {
	s := syncing{dataOnly: dataOnly, changed: u.changed[ino]}
	delete(u.changed, ino)
	if d := u.files[ino]; d != nil {
		all, inPlace, err := d.written()
		if err != nil {
			return err
		}
		s.resized = s.changed && (!inPlace || u.reserved[ino])
		if all {
			u.drop(ino)
		}
	}
	u.names.synced(ino, s)
	return nil
}

// failed records a failed sync of a file, and reports whether there was anything to write. With
// reverts it returns the file to what is on the disk. A new name is not lost: the next successful
// sync writes it.
func (u *undo) failed(ino uint64, reverts bool) (did bool, err error) {
	d := u.files[ino]
	if d == nil || !d.moved {
		return u.has(ino), nil
	}
	if d.failed(); reverts {
		err = d.revert()
		delete(u.cache, ino)
	}
	return true, err
}

// rollBack undoes all changes that are lost on the given file system, and returns how many there
// were.
func (u *undo) rollBack(fileSystem string) (lost Lost, err error) {
	u.saveOld()
	var errs []error
	for ino, d := range u.files {
		errs = append(errs, u.writeBack(d))
		if !u.all && d.isWritten(ino, u.journals[fileSystem], fileSystem) {
			continue
		}
		if lost.Bytes += d.bytes; d.moved || len(d.old.saved) > 0 {
			lost.Files++
		}
		errs = append(errs, u.lose(d, fileSystem))
		delete(u.cache, ino)
	}
	lost.Entries, err = u.names.rollBack(fileSystem)
	return lost, errors.Join(append(errs, err, u.forget())...)
}

// lose returns a file to what a power failure leaves of it.
func (u *undo) lose(d *dirty, fileSystem string) error {
	st, err := d.f.Stat()
	if err != nil {
		return err
	}
	return errors.Join(d.revert(),
		d.f.Truncate(d.sizeAfterLoss(st.Size(), u.journals[fileSystem], fileSystem)))
}

// sizeAfterLoss returns the size of a file after a power failure, given its current size. If it has
// grown within its last block, ext4 commits its new size but not what was written, which leaves
// zeros.
func (d *dirty) sizeAfterLoss(size int64, j *journal, fileSystem string) int64 {
	if fileSystem != wire.Ext4 || d.grown == 0 || j.commits < d.grown {
		return d.size
	}
	return max(d.size, min(size, (d.size+blockSize-1)/blockSize*blockSize))
}

// forget makes the current state the baseline to which changes are undone.
func (u *undo) forget() error {
	for ino := range u.files {
		u.drop(ino)
	}
	clear(u.changed)
	for _, j := range u.journals {
		j.saveAll()
		j.freed = nil // side is emptied
	}
	return errors.Join(os.RemoveAll(u.side), os.Mkdir(u.side, 0o755))
}

// inodeOf returns the inode number of path, or 0 if it does not exist.
func inodeOf(path string) uint64 {
	var st unix.Stat_t
	if unix.Lstat(path, &st) != nil {
		return 0
	}
	return st.Ino
}

// statBlock is the unit of st_blocks in bytes, whatever the file system uses.
const statBlock = 512

// room returns the space that a file takes on the disk, in units of statBlock.
func room(st fs.FileInfo) int64 {
	if sys, ok := st.Sys().(*syscall.Stat_t); ok {
		return sys.Blocks
	}
	return 0
}
