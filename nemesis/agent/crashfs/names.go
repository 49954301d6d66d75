//go:build linux

package crashfs

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// nameLog is the undo log for names, that is, directory entries. It can return them to their synced
// state.
//
// File systems differ in which names a sync makes durable. There is a journal for each kind, and a
// crash undoes what the journal of the chosen kind has recorded. TestRealFileSystems compares them
// with real file systems.
//
//  1. A journal holds, for each directory, the names that refer to another inode than on the disk.
//     All other names are unchanged.
//  2. The inode that such a name referred to is kept: under another name, or in stashDir, with its
//     number as the name. So its number cannot be reused.
type nameLog struct {
	// stashDir is a hidden directory for inodes that a crash may have to bring back.
	stashDir  string
	journals  map[string]*journal // by file system
	clock     func() time.Time
	onRelease func(ino uint64) // called when an inode is no longer kept
}

// journal holds the changes of names that a crash undoes on one kind of file system.
type journal struct {
	// onSync removes the changes that a sync of the inode makes durable on this file system.
	onSync func(j *journal, ino uint64, s syncInfo)
	// commitInterval is the time after which the file system makes a change durable without a sync.
	commitInterval time.Duration
	dirs           map[uint64]*directoryChanges // by inode
	dirtySince     time.Time                    // when dirs last became non-empty
	// oldRefs and newRefs count how often each inode is the oldIno or the newIno of a change in dirs.
	// They spare lookups a scan of all changes.
	oldRefs, newRefs refCounts
	// freed lists the old inodes of removed changes. [nameLog.release] deletes them from the stash.
	freed []uint64
	// commits counts how often a sync made all names durable. Only ext4 needs it.
	commits int
	// lastSync is when a sync last wrote each inode. renamedAfterSync has the inodes that were renamed
	// within commitInterval after a sync of themselves or their directory. Only Btrfs needs these
	// fields.
	lastSync         map[uint64]time.Time
	renamedAfterSync map[uint64]bool
}

// refCounts counts references to inodes. Entries that drop to zero are deleted.
type refCounts map[uint64]int

func (c refCounts) add(ino uint64, n int) {
	c[ino] += n
	if c[ino] == 0 {
		delete(c, ino)
	}
}

// How long Linux, with its default settings, keeps changes in memory.
const (
	ext4Interval  = 5 * time.Second  // names; the mount option commit
	xfsInterval   = 30 * time.Second // names; fs.xfs.xfssyncd_centisecs
	btrfsInterval = 30 * time.Second // names; the mount option commit
	dirtyInterval = 30 * time.Second // contents; vm.dirty_expire_centisecs
)

// syncInfo describes a successful sync of a file or a directory.
type syncInfo struct {
	dir      bool
	dataOnly bool // fdatasync
	changed  bool // contents or attributes have changed since the last sync
	resized  bool // the size or the allocated space has changed too
	at       time.Time
}

func newNameLog() nameLog {
	return nameLog{clock: time.Now, journals: map[string]*journal{
		// ext4 and XFS write their journals in order. So a sync makes all names durable if it has to
		// write the journal at all.
		wire.Ext4: newJournal(ext4Interval, func(j *journal, ino uint64, s syncInfo) {
			if s.dir || s.resized || !s.dataOnly && (s.changed || j.involves(ino)) {
				j.commits++
				j.commitAll()
			}
		}),
		wire.XFS: newJournal(xfsInterval, func(j *journal, ino uint64, s syncInfo) {
			if s.resized || j.involves(ino) || !s.dataOnly && s.changed {
				j.commitAll()
			}
		}),
		// Btrfs writes only what belongs to the synced file or directory, and the new names of files that
		// it has written before, or whose directory it has written.
		wire.Btrfs: newJournal(btrfsInterval, (*journal).commitRelated),
	}}
}

func newJournal(interval time.Duration, onSync func(*journal, uint64, syncInfo)) *journal {
	return &journal{onSync: onSync, commitInterval: interval, dirs: map[uint64]*directoryChanges{},
		oldRefs: refCounts{}, newRefs: refCounts{},
		lastSync: map[uint64]time.Time{}, renamedAfterSync: map[uint64]bool{}}
}

// directoryChanges holds the changed names of one directory, which may itself have been renamed or
// removed.
type directoryChanges struct {
	dir     *os.File
	byName  map[string]*nameChange
	removed bool // the directory itself has been removed
}

// nameChange is an unsynced change of a name.
type nameChange struct {
	oldIno, newIno uint64 // the name's durable and current inodes; 0 if the name does not exist
}

// stashPath returns the path under which an inode is kept after it has lost its name.
func (n *nameLog) stashPath(ino uint64) string {
	return filepath.Join(n.stashDir, strconv.FormatUint(ino, 10))
}

// stash links a file into stashDir, so that it still exists after path is removed or replaced.
func (n *nameLog) stash(path string, ino uint64) error {
	err := os.Link(path, n.stashPath(ino))
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	return err
}

// release deletes inodes from the stash unless a journal still needs them to undo a change. It
// considers inos and the inodes that the journals have freed.
func (n *nameLog) release(inos ...uint64) {
	for _, j := range n.journals {
		inos, j.freed = append(inos, j.freed...), nil
	}
	slices.Sort(inos)
	for _, ino := range slices.Compact(inos) {
		needed := ino == 0
		for _, j := range n.journals {
			needed = needed || j.oldRefs[ino] > 0
		}
		if !needed {
			_ = os.RemoveAll(n.stashPath(ino)) // the directory is hidden, and emptied later in any case
			n.onRelease(ino)
		}
	}
}

// recordChange records in every journal that the entry name of dir has changed from oldIno to
// newIno.
func (n *nameLog) recordChange(dir, name string, oldIno, newIno uint64) error {
	ino := inodeOf(dir)
	for _, j := range n.journals {
		if len(j.dirs) == 0 {
			j.dirtySince = n.clock()
		}
		if err := j.recordChange(ino, dir, name, oldIno, newIno); err != nil {
			return err
		}
	}
	return nil
}

func (j *journal) recordChange(ino uint64, dir, name string, oldIno, newIno uint64) error {
	d := j.dirs[ino]
	if d == nil {
		fd, err := unix.Open(dir, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		d = &directoryChanges{dir: os.NewFile(uintptr(fd), dir), byName: map[string]*nameChange{}}
		j.dirs[ino] = d
	}
	c := d.byName[name]
	if c == nil {
		c = &nameChange{oldIno: oldIno}
		d.byName[name] = c
		j.adjustRefs(c, 1)
	}
	j.newRefs.add(c.newIno, -1)
	j.newRefs.add(newIno, 1)
	c.newIno = newIno
	if c.newIno == c.oldIno {
		j.forget(ino, name)
	}
	return nil
}

// adjustRefs counts a change that is added to the journal (n is 1) or removed from it (-1).
func (j *journal) adjustRefs(c *nameChange, n int) {
	j.oldRefs.add(c.oldIno, n)
	j.newRefs.add(c.newIno, n)
	if n < 0 && c.oldIno != 0 {
		j.freed = append(j.freed, c.oldIno)
	}
}

// forget removes the change of a name in the directory with the inode ino.
func (j *journal) forget(ino uint64, name string) {
	d := j.dirs[ino]
	j.adjustRefs(d.byName[name], -1)
	delete(d.byName, name)
	if len(d.byName) == 0 {
		_ = d.dir.Close()
		delete(j.dirs, ino)
	}
}

// involves reports whether a name in the directory ino, or a name of the file ino, has changed.
func (j *journal) involves(ino uint64) bool {
	return j.dirs[ino] != nil || j.oldRefs[ino] > 0 || j.newRefs[ino] > 0
}

// commitAll records that all names are durable.
func (j *journal) commitAll() {
	for ino, d := range j.dirs {
		for name := range d.byName {
			j.forget(ino, name)
		}
	}
	clear(j.lastSync)
	clear(j.renamedAfterSync)
}

// commitExpired simulates the periodic commits, which make names durable without a sync.
func (n *nameLog) commitExpired() {
	now := n.clock()
	for _, j := range n.journals {
		if len(j.dirs) > 0 && now.Sub(j.dirtySince) >= j.commitInterval {
			j.commitAll()
		}
	}
	n.release()
}

// recordRename records that a file or directory, which was in dir, has another name.
func (j *journal) recordRename(dir, ino uint64, now time.Time) {
	if now.Sub(j.lastSync[dir]) < j.commitInterval || now.Sub(j.lastSync[ino]) < j.commitInterval {
		j.renamedAfterSync[ino] = true
	}
}

// commitRelated simulates a sync on Btrfs. It makes durable the names of the synced file, or the
// names in the synced directory, and the names of the inodes in renamedAfterSync. It then
// repeatedly adds the changes that these depend on: the creation of a parent directory, the new
// name of a replaced file, and the emptying of a removed directory.
func (j *journal) commitRelated(ino uint64, s syncInfo) {
	if !s.dir && !s.changed && !j.involves(ino) {
		return // nothing is written
	}
	j.lastSync[ino] = s.at
	if len(j.renamedAfterSync) == 0 && !j.involves(ino) {
		return
	}
	related := maps.Clone(j.renamedAfterSync)
	related[ino] = true
	clear(j.renamedAfterSync)
	for grown := true; grown; {
		grown = false
		for dir, d := range j.dirs {
			for name, c := range d.byName {
				if dir == ino || d.removed && related[dir] || related[c.oldIno] || related[c.newIno] {
					for _, other := range []uint64{dir, c.oldIno, c.newIno} {
						related[other] = other != 0
					}
					j.forget(dir, name)
					grown = true
				}
			}
		}
	}
}

// hasUnsyncedName reports whether an inode has an unsynced name.
func (n *nameLog) hasUnsyncedName(ino uint64) bool { return n.journals[wire.Ext4].newRefs[ino] > 0 }

// markSynced records which names a sync has made durable.
func (n *nameLog) markSynced(ino uint64, s syncInfo) {
	s.at = n.clock()
	for _, j := range n.journals {
		j.onSync(j, ino, s)
	}
	n.release()
}

// recordCreate records that name was just created.
func (n *nameLog) recordCreate(dir, name string) error {
	return n.recordChange(dir, name, 0, inodeOf(filepath.Join(dir, name)))
}

// unlink removes the name of a file that is not a directory.
func (n *nameLog) unlink(dir, name string) error {
	path := filepath.Join(dir, name)
	ino := inodeOf(path)
	if ino == 0 {
		return syscall.ENOENT
	}
	defer n.release(ino)
	if err := n.stash(path, ino); err != nil {
		return err
	}
	if err := syscall.Unlink(path); err != nil {
		return err
	}
	return n.recordChange(dir, name, ino, 0)
}

// rmdir removes an empty directory.
func (n *nameLog) rmdir(dir, name string) error {
	ino := inodeOf(filepath.Join(dir, name))
	if err := n.stashEmptyDir(filepath.Join(dir, name), ino); err != nil {
		return err
	}
	defer n.release(ino)
	return n.recordChange(dir, name, ino, 0)
}

// stashEmptyDir moves an empty directory into stashDir.
func (n *nameLog) stashEmptyDir(path string, ino uint64) error {
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	if len(entries) > 0 {
		return syscall.ENOTEMPTY
	}
	for _, j := range n.journals {
		if d := j.dirs[ino]; d != nil {
			d.removed = true
		}
	}
	return syscall.Rename(path, n.stashPath(ino))
}

// rename renames a file or a directory, and keeps the inode that it replaces.
func (n *nameLog) rename(fromDir, from, toDir, to string) error {
	fromPath, toPath := filepath.Join(fromDir, from), filepath.Join(toDir, to)
	st, err := os.Lstat(fromPath)
	if err != nil {
		return err
	}
	ino, replaced := inodeOf(fromPath), inodeOf(toPath)
	defer n.release(ino, replaced)
	switch {
	case !st.IsDir():
		err = n.stash(fromPath, ino)
		if err == nil && replaced != 0 {
			err = n.stash(toPath, replaced)
		}
	case replaced != 0:
		err = n.stashEmptyDir(toPath, replaced)
	}
	if err != nil {
		return err
	}
	if err := syscall.Rename(fromPath, toPath); err != nil {
		if st.IsDir() && replaced != 0 {
			err = errors.Join(err, syscall.Rename(n.stashPath(replaced), toPath))
		}
		return err
	}
	dir := inodeOf(fromDir)
	for _, j := range n.journals {
		j.recordRename(dir, ino, n.clock())
	}
	return errors.Join(n.recordChange(fromDir, from, ino, 0), n.recordChange(toDir, to, replaced, ino))
}

// rollBack undoes all changes of names that are lost on the given file system, and returns how many
// there were.
func (n *nameLog) rollBack(fileSystem string) (changed int, err error) {
	var errs []error
	each := func(do func(fd int, name string, c *nameChange) error) {
		for _, d := range n.journals[fileSystem].dirs {
			for name, c := range d.byName {
				errs = append(errs, do(int(d.dir.Fd()), name, c))
			}
		}
	}
	// Stash all current inodes first, because one name's current inode may be another name's old
	// inode.
	each(func(fd int, name string, c *nameChange) error {
		changed++
		if c.newIno == 0 {
			return nil
		}
		if err := unix.Renameat(fd, name, unix.AT_FDCWD, n.stashPath(c.newIno)); err != nil {
			return err
		}
		// If the inode was already kept there, rename does nothing and leaves both names.
		if err := unix.Unlinkat(fd, name, 0); err != nil && !errors.Is(err, unix.ENOENT) {
			return err
		}
		return nil
	})
	each(func(fd int, name string, c *nameChange) error {
		if c.oldIno == 0 {
			return nil
		}
		err := unix.Linkat(unix.AT_FDCWD, n.stashPath(c.oldIno), fd, name, 0)
		if errors.Is(err, unix.EPERM) { // directories cannot be linked
			err = unix.Renameat(unix.AT_FDCWD, n.stashPath(c.oldIno), fd, name)
		}
		return err
	})
	return changed, errors.Join(errs...)
}
