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

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// names holds what is needed to return the names of files to their synced state.
//
// File systems differ in which names a sync makes durable. There is a journal for each kind, and a
// crash undoes what the journal of the chosen kind has recorded. TestRealFileSystems compares them
// with real file systems.
//
//  1. A journal holds, for each directory, the names that refer to another inode than on the disk.
//     All other names are unchanged.
//  2. The inode that such a name referred to is kept: under another name, or in side, with its
//     number as the name. So its number cannot be reused.
type names struct {
	side     string
	journals map[string]*journal // by file system
	clock    func() time.Time
	released func(ino uint64) // called when an inode is no longer kept
}

// journal holds the changes of names that a crash undoes on one kind of file system.
type journal struct {
	// save records what a sync of an inode makes durable.
	save func(j *journal, ino uint64, s syncing)
	// interval is how long the file system keeps a change of a name in memory at the most.
	interval time.Duration
	dirs     map[uint64]*directoryChanges // by inode
	since    time.Time                    // the first change in dirs
	// before and now count the changes in dirs by their inodes, so that no call has to read them all.
	before, now counts
	// freed lists the inodes that a change no longer needs; see [names.release].
	freed []uint64
	// commits counts how often a sync made all names durable. Only ext4 needs it.
	commits int
	// synced says when an inode was last written by a sync, and moved has the inodes that were renamed
	// soon after. Only Btrfs needs them.
	synced map[uint64]time.Time
	moved  map[uint64]bool
}

// counts counts inodes. It has no entries that are zero.
type counts map[uint64]int

func (c counts) add(ino uint64, n int) {
	if c[ino] += n; c[ino] == 0 {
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

// syncing describes a successful sync of a file or a directory.
type syncing struct {
	dir      bool
	dataOnly bool // fdatasync
	changed  bool // contents or attributes have changed since the last sync
	resized  bool // so has the size, or the space on the disk
	at       time.Time
}

func newNames() names {
	return names{clock: time.Now, journals: map[string]*journal{
		// ext4 and XFS write their journals in order. So a sync makes all names durable if it has to
		// write the journal at all.
		wire.Ext4: newJournal(ext4Interval, func(j *journal, ino uint64, s syncing) {
			if s.dir || s.resized || !s.dataOnly && (s.changed || j.involves(ino)) {
				j.commits++
				j.saveAll()
			}
		}),
		wire.XFS: newJournal(xfsInterval, func(j *journal, ino uint64, s syncing) {
			if s.resized || j.involves(ino) || !s.dataOnly && s.changed {
				j.saveAll()
			}
		}),
		// Btrfs writes only what belongs to the synced file or directory, and the new names of files that
		// it has written before, or whose directory it has written.
		wire.Btrfs: newJournal(btrfsInterval, (*journal).saveRelated),
	}}
}

func newJournal(interval time.Duration, save func(*journal, uint64, syncing)) *journal {
	return &journal{save: save, interval: interval, dirs: map[uint64]*directoryChanges{},
		before: counts{}, now: counts{}, synced: map[uint64]time.Time{}, moved: map[uint64]bool{}}
}

// directoryChanges holds the changed names of one directory, which may itself have been renamed or
// removed.
type directoryChanges struct {
	dir     *os.File
	by      map[string]*change
	removed bool // the directory itself
}

// change is an unsynced change of a name.
type change struct {
	before, now uint64 // inodes; 0 for nothing
}

// aside returns the path under which an inode is kept after it has lost its name.
func (n *names) aside(ino uint64) string {
	return filepath.Join(n.side, strconv.FormatUint(ino, 10))
}

// keep links a file into side, so that it still exists after path is removed or replaced.
func (n *names) keep(path string, ino uint64) error {
	err := os.Link(path, n.aside(ino))
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	return err
}

// release deletes the kept inodes in inos and the inodes that the journals have freed, unless a
// change of a name may still have to be undone with them.
func (n *names) release(inos ...uint64) {
	for _, j := range n.journals {
		inos, j.freed = append(inos, j.freed...), nil
	}
	slices.Sort(inos)
	for _, ino := range slices.Compact(inos) {
		wanted := ino == 0
		for _, j := range n.journals {
			wanted = wanted || j.before[ino] > 0
		}
		if !wanted {
			_ = os.RemoveAll(n.aside(ino)) // the directory is hidden, and emptied later in any case
			n.released(ino)
		}
	}
}

// set records that name, in the directory dir, referred to the inode was and now refers to now.
func (n *names) set(dir, name string, was, now uint64) error {
	ino := inodeOf(dir)
	for _, j := range n.journals {
		if len(j.dirs) == 0 {
			j.since = n.clock()
		}
		if err := j.set(ino, dir, name, was, now); err != nil {
			return err
		}
	}
	return nil
}

func (j *journal) set(ino uint64, dir, name string, was, now uint64) error {
	d := j.dirs[ino]
	if d == nil {
		fd, err := unix.Open(dir, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		d = &directoryChanges{dir: os.NewFile(uintptr(fd), dir), by: map[string]*change{}}
		j.dirs[ino] = d
	}
	c := d.by[name]
	if c == nil {
		c = &change{before: was}
		d.by[name] = c
		j.count(c, 1)
	}
	j.now.add(c.now, -1)
	j.now.add(now, 1)
	if c.now = now; c.now == c.before {
		j.forget(ino, name)
	}
	return nil
}

// count counts a change that is added to the journal (n is 1) or removed from it (-1).
func (j *journal) count(c *change, n int) {
	j.before.add(c.before, n)
	j.now.add(c.now, n)
	if n < 0 && c.before != 0 {
		j.freed = append(j.freed, c.before)
	}
}

// forget removes the change of a name in the directory with the inode ino.
func (j *journal) forget(ino uint64, name string) {
	d := j.dirs[ino]
	j.count(d.by[name], -1)
	if delete(d.by, name); len(d.by) == 0 {
		_ = d.dir.Close()
		delete(j.dirs, ino)
	}
}

// involves reports whether a name in the directory ino, or a name of the file ino, has changed.
func (j *journal) involves(ino uint64) bool {
	return j.dirs[ino] != nil || j.before[ino] > 0 || j.now[ino] > 0
}

// saveAll records that all names are durable.
func (j *journal) saveAll() {
	for ino, d := range j.dirs {
		for name := range d.by {
			j.forget(ino, name)
		}
	}
	clear(j.synced)
	clear(j.moved)
}

// saveOld records the names that the file systems write although nobody asks for it.
func (n *names) saveOld() {
	now := n.clock()
	for _, j := range n.journals {
		if len(j.dirs) > 0 && now.Sub(j.since) >= j.interval {
			j.saveAll()
		}
	}
	n.release()
}

// renamed records that a file or directory, which was in dir, has another name.
func (j *journal) renamed(dir, ino uint64, now time.Time) {
	if now.Sub(j.synced[dir]) < j.interval || now.Sub(j.synced[ino]) < j.interval {
		j.moved[ino] = true
	}
}

// saveRelated records that the names of a file, or the names in a directory, are durable, and with
// them everything that they depend on: a new directory around them, the new name of a file that was
// replaced, and that a removed directory was emptied. The names of the files that were moved are
// durable, too.
func (j *journal) saveRelated(ino uint64, s syncing) {
	if !s.dir && !s.changed && !j.involves(ino) {
		return // nothing is written
	}
	j.synced[ino] = s.at
	if len(j.moved) == 0 && !j.involves(ino) {
		return
	}
	with := maps.Clone(j.moved)
	with[ino] = true
	clear(j.moved)
	for grown := true; grown; {
		grown = false
		for dir, d := range j.dirs {
			for name, c := range d.by {
				if dir == ino || d.removed && with[dir] || with[c.before] || with[c.now] {
					for _, other := range []uint64{dir, c.before, c.now} {
						with[other] = other != 0
					}
					j.forget(dir, name)
					grown = true
				}
			}
		}
	}
}

// has reports whether an inode has an unsynced name.
func (n *names) has(ino uint64) bool { return n.journals[wire.Ext4].now[ino] > 0 }

// synced records which names a sync has made durable.
func (n *names) synced(ino uint64, s syncing) {
	s.at = n.clock()
	for _, j := range n.journals {
		j.save(j, ino, s)
	}
	n.release()
}

// made records that name was just created.
func (n *names) made(dir, name string) error {
	return n.set(dir, name, 0, inodeOf(filepath.Join(dir, name)))
}

// unlink removes the name of a file that is not a directory.
func (n *names) unlink(dir, name string) error {
	path := filepath.Join(dir, name)
	ino := inodeOf(path)
	if ino == 0 {
		return syscall.ENOENT
	}
	defer n.release(ino)
	if err := n.keep(path, ino); err != nil {
		return err
	}
	if err := syscall.Unlink(path); err != nil {
		return err
	}
	return n.set(dir, name, ino, 0)
}

// rmdir removes an empty directory.
func (n *names) rmdir(dir, name string) error {
	ino := inodeOf(filepath.Join(dir, name))
	if err := n.moveAside(filepath.Join(dir, name), ino); err != nil {
		return err
	}
	defer n.release(ino)
	return n.set(dir, name, ino, 0)
}

// moveAside moves an empty directory into side.
func (n *names) moveAside(path string, ino uint64) error {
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
	return syscall.Rename(path, n.aside(ino))
}

// rename renames a file or a directory, and keeps the inode that it replaces.
func (n *names) rename(fromDir, from, toDir, to string) error {
	p1, p2 := filepath.Join(fromDir, from), filepath.Join(toDir, to)
	st, err := os.Lstat(p1)
	if err != nil {
		return err
	}
	ino, replaced := inodeOf(p1), inodeOf(p2)
	defer n.release(ino, replaced)
	switch {
	case !st.IsDir():
		err = n.keep(p1, ino)
		if err == nil && replaced != 0 {
			err = n.keep(p2, replaced)
		}
	case replaced != 0:
		err = n.moveAside(p2, replaced)
	}
	if err != nil {
		return err
	}
	if err := syscall.Rename(p1, p2); err != nil {
		if st.IsDir() && replaced != 0 {
			err = errors.Join(err, syscall.Rename(n.aside(replaced), p2))
		}
		return err
	}
	dir := inodeOf(fromDir)
	for _, j := range n.journals {
		j.renamed(dir, ino, n.clock())
	}
	return errors.Join(n.set(fromDir, from, ino, 0), n.set(toDir, to, replaced, ino))
}

// rollBack undoes all changes of names that are lost on the given file system, and returns how many
// there were.
func (n *names) rollBack(fileSystem string) (changed int, err error) {
	var errs []error
	each := func(do func(fd int, name string, c *change) error) {
		for _, d := range n.journals[fileSystem].dirs {
			for name, c := range d.by {
				errs = append(errs, do(int(d.dir.Fd()), name, c))
			}
		}
	}
	// Move everything aside first: a name may have to refer to the inode of another changed name.
	each(func(fd int, name string, c *change) error {
		changed++
		if c.now == 0 {
			return nil
		}
		if err := unix.Renameat(fd, name, unix.AT_FDCWD, n.aside(c.now)); err != nil {
			return err
		}
		// If the inode was already kept there, rename does nothing and leaves both names.
		if err := unix.Unlinkat(fd, name, 0); err != nil && !errors.Is(err, unix.ENOENT) {
			return err
		}
		return nil
	})
	each(func(fd int, name string, c *change) error {
		if c.before == 0 {
			return nil
		}
		err := unix.Linkat(unix.AT_FDCWD, n.aside(c.before), fd, name, 0)
		if errors.Is(err, unix.EPERM) { // directories cannot be linked
			err = unix.Renameat(unix.AT_FDCWD, n.aside(c.before), fd, name)
		}
		return err
	})
	return changed, errors.Join(errs...)
}
