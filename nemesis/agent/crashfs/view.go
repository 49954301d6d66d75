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

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// inode is a file, a directory or a symbolic link in the backing directory. Its entry has no name
// and no data.
type inode struct {
	entry
	path  string
	names map[string]uint64 // of a directory
}

// tree is the inodes in a backing directory, by number.
type tree map[uint64]*inode

// add adds the inode at a path and everything below it, and returns its number. It returns 0 for
// sockets and the like.
func (t tree) add(at string) (uint64, error) {
	info, err := os.Lstat(at)
	if err != nil {
		return 0, err
	}
	e, ok, err := entryOf(at, info)
	if !ok {
		return 0, err
	}
	ino, n := info.Sys().(*syscall.Stat_t).Ino, &inode{entry: e, path: at}
	if t[ino] = n; !info.IsDir() {
		return ino, nil
	}
	children, err := os.ReadDir(at)
	n.names = make(map[string]uint64, len(children))
	for _, child := range children {
		if err == nil && child.Name() != Hidden {
			n.names[child.Name()], err = t.add(filepath.Join(at, child.Name()))
		}
	}
	return ino, err
}

// tornWrite is a write during which the power fails.
type tornWrite struct {
	ino  uint64
	left part // reaches the disk
	size int  // of the whole write
}

// view lists the files that a crash would leave, and changes nothing. It must agree with
// [undo.rollBack], which carries the crash out.
type view struct {
	undo *undo
	tree tree
	read func(ino uint64) ([]part, error)
	// fileSystem is empty for a kill. torn may be nil.
	fileSystem string
	torn       *tornWrite

	journal *journal // has the names that are lost
	files   []entry  // each directory comes before its contents
	lost    []string
	listed  map[uint64]string // the first name of each inode
}

// list sets v.files and v.lost, given the inode of the backing directory.
func (v *view) list(root uint64) error {
	v.listed, v.journal = map[uint64]string{}, v.undo.journals[v.fileSystem]
	if v.fileSystem == "" || v.torn != nil { // see [Disk.tearWrite], which commits the journal
		v.journal = &journal{commits: v.undo.journals[wire.Ext4].commits + 1}
	}
	return v.listDirectory(root, "")
}

// listDirectory lists everything below a directory that has the name dir.
func (v *view) listDirectory(ino uint64, dir string) error {
	names := maps.Clone(v.tree[ino].names)
	if changes := v.journal.dirs[ino]; changes != nil {
		for _, name := range slices.Sorted(maps.Keys(changes.by)) {
			c := changes.by[name]
			names[name] = c.before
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

// noun names a change for a reader.
func (c *change) noun() string {
	switch {
	case c.before == 0:
		return "creation"
	case c.now == 0:
		return "removal"
	}
	return "replacement"
}

// listInode lists an inode under a name, with everything below it.
func (v *view) listInode(ino uint64, name string) (err error) {
	if v.tree[ino] == nil { // it has lost its name, or is a socket
		if ino, err = v.tree.add(v.undo.aside(ino)); ino == 0 {
			return err
		}
	}
	e := v.tree[ino].entry
	first, isListed := v.listed[ino]
	switch e.Name = name; {
	case isListed && e.Mode.IsDir():
		return fmt.Errorf("one directory would have two paths, %s and %s", first, name)
	case isListed && e.Mode.IsRegular():
		e.SameAs, e.Size = first, 0
	case e.Mode.IsRegular():
		err = v.setContents(ino, &e)
	}
	if v.files = append(v.files, e); !isListed {
		v.listed[ino] = name
	}
	if e.Mode.IsDir() {
		return v.listDirectory(ino, name)
	}
	return err
}

// setContents sets the data and the size of a file.
func (v *view) setContents(ino uint64, e *entry) (err error) {
	if e.Parts, err = v.read(ino); err != nil {
		return err
	}
	if t := v.torn; t != nil && t.ino == ino {
		end := t.left.Offset + int64(len(t.left.Data))
		e.Parts, e.Size = append(without(e.Parts, spans{{t.left.Offset, end}}), t.left), max(e.Size, end)
		v.lost = append(v.lost, fmt.Sprintf("the last %d of the %d bytes of that write, at offset %d",
			t.size-len(t.left.Data), t.size, end))
		return nil
	}
	d := v.undo.files[ino]
	if d == nil || v.fileSystem == "" {
		return nil
	}
	if err := v.undo.writeBack(d); err != nil {
		return err
	}
	if !d.moved || d.isWritten(ino, v.journal, v.fileSystem) {
		return nil
	}
	if d.old.file != nil {
		return errTooMuch
	}
	changed := slices.Clone(d.old.saved)
	changed.add(span{d.size, everything.to})
	size := d.sizeAfterLoss(e.Size, v.journal, v.fileSystem)
	switch {
	case size != e.Size:
		v.lost = append(v.lost, fmt.Sprintf("the unsynced changes of %.200q, which has %d bytes instead "+
			"of %d", e.Name, size, e.Size))
	case len(d.old.saved) > 0:
		v.lost = append(v.lost, fmt.Sprintf("%d unsynced bytes of %.200q", d.bytes, e.Name))
	}
	e.Parts, e.Size = append(without(e.Parts, changed), d.old.memory...), size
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
