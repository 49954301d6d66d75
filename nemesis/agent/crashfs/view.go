//go:build linux

package crashfs

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// inode is a file, a directory or a symbolic link in the backing directory. The Name and Parts of
// its entry are not set.
type inode struct {
	entry
	path  string
	names map[string]uint64 // for a directory, the inodes of its entries
}

// tree is the inodes in a backing directory, by number.
type tree map[uint64]*inode

// add adds the inode at a path and everything below it, and returns its number. It returns 0 for
// sockets and the like.
func (t tree) add(filePath string) (uint64, error) {
	info, err := os.Lstat(filePath)
	if err != nil {
		return 0, err
	}
	e, ok, err := entryOf(filePath, info)
	if !ok {
		return 0, err
	}
	ino, n := info.Sys().(*syscall.Stat_t).Ino, &inode{entry: e, path: filePath}
	t[ino] = n
	if !info.IsDir() {
		return ino, nil
	}
	children, err := os.ReadDir(filePath)
	n.names = make(map[string]uint64, len(children))
	for _, child := range children {
		if err == nil && child.Name() != Hidden {
			n.names[child.Name()], err = t.add(filepath.Join(filePath, child.Name()))
		}
	}
	return ino, err
}

// tornWrite is a write during which the power fails.
type tornWrite struct {
	ino    uint64
	prefix extent // the part that reaches the disk
	size   int    // of the whole write
}

// crashView computes the files that a crash would leave, without changing them. It must agree with
// [undoLog.rollBack], which performs the crash.
type crashView struct {
	undo *undoLog
	tree tree
	read func(ino uint64) ([]extent, error)
	// fileSystem is empty for a kill. torn may be nil.
	fileSystem string
	torn       *tornWrite

	journal *journal          // has the names that are lost
	files   []entry           // each directory comes before its contents
	lost    []string          // describes each lost change, for the report
	listed  map[uint64]string // the first name of each inode
}

// list sets v.files and v.lost, given the inode of the backing directory.
func (v *crashView) list(root uint64) error {
	v.listed, v.journal = map[uint64]string{}, v.undo.journals[v.fileSystem]
	if v.fileSystem == "" || v.torn != nil {
		// A kill loses no names. Nor does a torn write, since [Disk.tearWrite] commits the journal.
		v.journal = &journal{commits: v.undo.journals[wire.Ext4].commits + 1}
	}
	return v.listDirectory(root, "")
}

// listDirectory lists everything below a directory that has the name dir.
func (v *crashView) listDirectory(ino uint64, dir string) error {
	names := maps.Clone(v.tree[ino].names)
	if changes := v.journal.dirs[ino]; changes != nil {
		for _, name := range slices.Sorted(maps.Keys(changes.byName)) {
			c := changes.byName[name]
			names[name] = c.oldIno
			v.lost = append(v.lost, fmt.Sprintf("the %s of %.200q", c.noun(), path.Join(dir, name)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if names[name] == 0 {
			continue
		}
		if err := v.listInode(names[name], path.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// noun returns the kind of the change, for messages.
func (c *nameChange) noun() string {
	switch {
	case c.oldIno == 0:
		return "creation"
	case c.newIno == 0:
		return "removal"
	}
	return "replacement"
}

// listInode lists an inode under a name, with everything below it.
func (v *crashView) listInode(ino uint64, name string) (err error) {
	if v.tree[ino] == nil { // it has lost its name, or is a socket
		ino, err = v.tree.add(v.undo.stashPath(ino))
		if ino == 0 {
			return err
		}
	}
	e := v.tree[ino].entry
	first, isListed := v.listed[ino]
	e.Name = name
	switch {
	case isListed && e.Mode.IsDir():
		return fmt.Errorf("one directory would have two paths, %s and %s", first, name)
	case isListed && e.Mode.IsRegular():
		e.SameAs, e.Size = first, 0
	case e.Mode.IsRegular():
		err = v.setContents(ino, &e)
	}
	v.files = append(v.files, e)
	if !isListed {
		v.listed[ino] = name
	}
	if e.Mode.IsDir() {
		return v.listDirectory(ino, name)
	}
	return err
}

// setContents sets the data and the size of a file.
func (v *crashView) setContents(ino uint64, e *entry) (err error) {
	if e.Parts, err = v.read(ino); err != nil {
		return err
	}
	if t := v.torn; t != nil && t.ino == ino {
		end := t.prefix.Offset + int64(len(t.prefix.Data))
		e.Parts = append(without(e.Parts, spans{{t.prefix.Offset, end}}), t.prefix)
		e.Size = max(e.Size, end)
		v.lost = append(v.lost, fmt.Sprintf("the last %d of the %d bytes of that write, at offset %d",
			t.size-len(t.prefix.Data), t.size, end))
		return nil
	}
	d := v.undo.files[ino]
	if d == nil || v.fileSystem == "" {
		return nil
	}
	if err := v.undo.writeBack(d); err != nil {
		return err
	}
	if !d.modified || d.survivesWithoutSync(ino, v.journal, v.fileSystem) {
		return nil
	}
	if d.backup.spillFile != nil {
		return errTooLarge
	}
	changed := slices.Clone(d.backup.saved)
	changed.add(span{d.syncedSize, wholeFile.to})
	size := d.sizeAfterLoss(e.Size, v.journal, v.fileSystem)
	switch {
	case size != e.Size:
		v.lost = append(v.lost, fmt.Sprintf("the unsynced changes of %.200q, which has %d bytes instead "+
			"of %d", e.Name, size, e.Size))
	case len(d.backup.saved) > 0:
		v.lost = append(v.lost, fmt.Sprintf("%d unsynced bytes of %.200q", d.unsyncedBytes, e.Name))
	}
	e.Parts, e.Size = append(without(e.Parts, changed), d.backup.memory...), size
	return nil
}

// entryOf returns the entry for a path, without a name and data. ok is false for sockets and the
// like, and after an error.
func entryOf(path string, info fs.FileInfo) (e entry, ok bool, err error) {
	e = entry{Mode: info.Mode(), Size: info.Size(), Modified: info.ModTime()}
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		e.UID, e.GID = int(st.Uid), int(st.Gid)
	}
	if e.Mode&fs.ModeSymlink != 0 {
		e.Target, err = os.Readlink(path)
		return e, err == nil, err
	}
	return e, e.Mode.IsRegular() || e.Mode.IsDir(), nil
}
