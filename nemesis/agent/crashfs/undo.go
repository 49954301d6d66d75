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

	"github.com/raftcheck/raftcheck/harness/wire"
)

// blockSize is the unit in which old contents are saved, in bytes.
const blockSize = 4096

// undoLog can return the backing directory to its synced state. It records changes of file
// contents; the embedded [nameLog] records changes of directory entries. The mutex of its [Disk]
// guards it.
type undoLog struct {
	nameLog
	files map[uint64]*dirtyFile // files with unsynced contents, by inode
	// preallocated is the set of files that have used fallocate. Writing to preallocated space changes
	// metadata, too: the file system records that the space has been written.
	preallocated map[uint64]bool
	// changed is the set of files whose contents or attributes have changed since their last sync.
	changed map[uint64]bool
	// keepAll is set while the disk is damaged. No change then becomes durable, so that [Disk.Restore]
	// can undo them all.
	keepAll   bool
	space     backupSpace
	lastSweep time.Time // when commitExpired last looked at all files
	// cache is empty unless crash states are captured.
	cache contentCache
}

// dirtyFile is a file with unsynced changes.
type dirtyFile struct {
	f            *os.File // our own descriptor, so that a deleted file can be restored, too
	syncedSize   int64    // in bytes, at the last sync
	syncedBlocks int64    // the result of [allocatedBlocks] at the last sync
	backup       backup   // the synced contents of the changed blocks
	// lost is the set of blocks that a sync failed to write. The kernel then considers them clean:
	// another sync writes them only if they change again.
	lost          spans
	unsyncedBytes int64     // written since the last sync
	modified      bool      // changed since the last sync, successful or not
	modifiedAt    time.Time // when modified was set
	emptied       bool      // the latest truncation was to length 0
	// flushingOn lists the file systems that would have started to write the contents without a sync;
	// see [undoLog.close] and [undoLog.rename].
	flushingOn []string
	// sizeCommit is the number of the ext4 journal commit that makes the file's new size durable, or 0
	// if the file has not grown.
	sizeCommit int
}

// markDirty returns the record of unsynced changes of f, which is about to change, and creates the
// record if necessary. f must be open for reading and writing.
func (u *undoLog) markDirty(ino uint64, f *os.File) (_ *dirtyFile, err error) {
	u.changed[ino] = true
	d := u.files[ino]
	if d == nil {
		if d, err = u.newDirtyFile(f); err != nil {
			return nil, err
		}
		u.files[ino] = d
	}
	if len(d.flushingOn) > 0 {
		// A flush that has already started must not include this change, so complete the flush now: the
		// zero time makes writeBack treat the earlier changes as expired.
		d.modifiedAt = time.Time{}
	}
	err = u.writeBack(d)
	if !d.modified {
		d.modified, d.modifiedAt = true, u.clock()
	}
	return d, err
}

func (u *undoLog) newDirtyFile(f *os.File) (*dirtyFile, error) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "dup", Path: f.Name(), Err: err}
	}
	dup := os.NewFile(uintptr(fd), f.Name())
	st, err := dup.Stat()
	if err != nil {
		return nil, errors.Join(err, dup.Close())
	}
	return &dirtyFile{f: dup, syncedSize: st.Size(), syncedBlocks: allocatedBlocks(st),
		backup: backup{space: &u.space}}, nil
}

// backUp saves the synced contents of the n bytes at offset, which are about to change.
func (d *dirtyFile) backUp(offset, n int64) error {
	return d.backup.save(d.f, span{offset, min(offset+n, d.syncedSize)}, d.syncedSize)
}

// backUpForWrite is like backUp, but also records blocks beyond the synced size, since a sync must
// write them. Lost blocks become dirty again.
func (d *dirtyFile) backUpForWrite(offset, n int64) error {
	blocks := span{offset, offset + n}.blocks()
	d.lost.remove(blocks)
	return d.backup.save(d.f, blocks, d.syncedSize)
}

// drop forgets the changes of a file.
func (u *undoLog) drop(ino uint64) {
	d := u.files[ino]
	_, _ = d.backup.keepOnly(nil, 0), d.f.Close() // only needed for undoing changes
	delete(u.files, ino)
}

// dropIfDeleted forgets the changes of a file that has no name and cannot get one back. Its
// descriptor would keep its space in use.
func (u *undoLog) dropIfDeleted(ino uint64) {
	var st unix.Stat_t
	if d := u.files[ino]; d != nil && unix.Fstat(int(d.f.Fd()), &st) == nil && st.Nlink == 0 {
		u.drop(ino)
	}
}

// close records that a file was closed. If a program has truncated and rewritten the file, every
// file system starts to write it without a sync.
func (u *undoLog) close(ino uint64) {
	if d := u.files[ino]; d != nil && d.emptied {
		d.flushingOn = wire.FileSystems()
	}
}

// rename renames a file or a directory. If a file replaces another file, every file system but XFS
// starts to write it without a sync.
func (u *undoLog) rename(fromDir, from, toDir, to string) error {
	replaces := inodeOf(filepath.Join(toDir, to)) != 0
	err := u.nameLog.rename(fromDir, from, toDir, to)
	if d := u.files[inodeOf(filepath.Join(toDir, to))]; err == nil && d != nil && replaces {
		d.flushingOn = []string{wire.Ext4, wire.Btrfs}
	}
	return err
}

// survivesWithoutSync reports whether the file's unsynced contents survive a crash on fileSystem,
// whose journal is j. They do if the file system has started to flush them and the file's name is
// durable. Btrfs may still return to earlier synced contents, if there are any.
func (d *dirtyFile) survivesWithoutSync(ino uint64, j *journal, fileSystem string) bool {
	return slices.Contains(d.flushingOn, fileSystem) && !j.involves(ino) &&
		(fileSystem != wire.Btrfs || d.syncedSize == 0)
}

// writeBack simulates the kernel's background writeback: it makes the changes of a file durable if
// they are older than dirtyInterval.
func (u *undoLog) writeBack(d *dirtyFile) error {
	if u.keepAll || !d.modified || u.clock().Sub(d.modifiedAt) < dirtyInterval {
		return nil
	}
	_, _, err := d.markWritten()
	return err
}

// commitExpired makes durable the names and contents that Linux would have written in the
// background by now. It is called before each change, so that the new change is not committed with
// the old ones.
func (u *undoLog) commitExpired() {
	if u.keepAll {
		return
	}
	u.nameLog.commitExpired()
	if now := u.clock(); now.Sub(u.lastSweep) >= time.Second {
		u.lastSweep = now
		for ino, d := range u.files {
			// After an error the record stays, and the next change of the file reports the error.
			if u.writeBack(d) == nil && !d.modified && len(d.backup.saved) == 0 {
				u.drop(ino)
			}
		}
	}
}

// revert returns the file to its synced contents.
func (d *dirtyFile) revert() error {
	err := errors.Join(d.f.Truncate(d.syncedSize), d.backup.restore(d.f, d.syncedSize))
	if d.syncedBlocks*statBlock >= d.syncedSize {
		// The file had no holes, but the restore may have made some. Allocate them again, so that the
		// node can still overwrite the file on a full disk. An error is ignored: on a file system that
		// cannot preallocate space, the backup had no holes either.
		_ = unix.Fallocate(int(d.f.Fd()), 0, 0, d.syncedSize)
	}
	return err
}

// markSyncFailed records that a sync failed to write the changes.
func (d *dirtyFile) markSyncFailed() {
	d.modified, d.lost = false, slices.Clone(d.backup.saved)
}

// markWritten records that the changes since the last sync have reached the disk. complete is false
// if blocks that a failed sync has lost are still missing; the file has its full size anyway.
// inPlace reports whether the size and the allocated space are unchanged.
func (d *dirtyFile) markWritten() (complete, inPlace bool, err error) {
	st, err := d.f.Stat()
	if err != nil {
		return false, false, err
	}
	inPlace = st.Size() == d.syncedSize && allocatedBlocks(st) == d.syncedBlocks
	d.syncedSize, d.syncedBlocks = st.Size(), allocatedBlocks(st)
	d.unsyncedBytes, d.modified = 0, false
	d.emptied, d.flushingOn, d.sizeCommit = false, nil, 0
	d.lost.remove(span{span{0, d.syncedSize}.blocks().to, math.MaxInt64})
	for _, s := range d.lost {
		d.unsyncedBytes += min(s.to, d.syncedSize) - s.from
	}
	return len(d.lost) == 0, inPlace, d.backup.keepOnly(d.lost, d.syncedSize)
}

// markSynced records a successful sync of a file: its contents and some names become durable.
// Blocks that a failed sync has lost stay lost.
func (u *undoLog) markSynced(ino uint64, dataOnly bool) error {
	s := syncInfo{dataOnly: dataOnly, changed: u.changed[ino]}
	delete(u.changed, ino)
	if d := u.files[ino]; d != nil {
		complete, inPlace, err := d.markWritten()
		if err != nil {
			return err
		}
		s.resized = s.changed && (!inPlace || u.preallocated[ino])
		if complete {
			u.drop(ino)
		}
	}
	u.nameLog.markSynced(ino, s)
	return nil
}

// markSyncFailed records a failed sync of a file, and reports whether there was anything to write.
// If reverts is set, it returns the file to its durable contents. A new name is not lost: the next
// successful sync writes it.
func (u *undoLog) markSyncFailed(ino uint64, reverts bool) (hadChanges bool, err error) {
	d := u.files[ino]
	if d == nil || !d.modified {
		return u.hasUnsyncedName(ino), nil
	}
	d.markSyncFailed()
	if reverts {
		err = d.revert()
		delete(u.cache, ino)
	}
	return true, err
}

// rollBack undoes all changes that are lost on the given file system, and returns how many there
// were.
func (u *undoLog) rollBack(fileSystem string) (lost Lost, err error) {
	u.commitExpired()
	var errs []error
	for ino, d := range u.files {
		errs = append(errs, u.writeBack(d))
		if !u.keepAll && d.survivesWithoutSync(ino, u.journals[fileSystem], fileSystem) {
			continue
		}
		lost.Bytes += d.unsyncedBytes
		if d.modified || len(d.backup.saved) > 0 {
			lost.Files++
		}
		errs = append(errs, u.discardUnsynced(d, fileSystem))
		delete(u.cache, ino)
	}
	lost.Entries, err = u.nameLog.rollBack(fileSystem)
	return lost, errors.Join(append(errs, err, u.checkpoint())...)
}

// discardUnsynced gives a file the contents and the size that it has after a power failure.
func (u *undoLog) discardUnsynced(d *dirtyFile, fileSystem string) error {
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
func (d *dirtyFile) sizeAfterLoss(size int64, j *journal, fileSystem string) int64 {
	if fileSystem != wire.Ext4 || d.sizeCommit == 0 || j.commits < d.sizeCommit {
		return d.syncedSize
	}
	return max(d.syncedSize, min(size, (d.syncedSize+blockSize-1)/blockSize*blockSize))
}

// checkpoint makes the current state durable: later rollbacks return to it.
func (u *undoLog) checkpoint() error {
	for ino := range u.files {
		u.drop(ino)
	}
	clear(u.changed)
	for _, j := range u.journals {
		j.commitAll()
		j.freed = nil // the whole stash is deleted below
	}
	return errors.Join(os.RemoveAll(u.stashDir), os.Mkdir(u.stashDir, 0o755))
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

// allocatedBlocks returns the space that a file takes on the disk, in units of statBlock.
func allocatedBlocks(st fs.FileInfo) int64 {
	if sys, ok := st.Sys().(*syscall.Stat_t); ok {
		return sys.Blocks
	}
	return 0
}
