package baseline

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// maxSavedBytes bounds the content of all saved files together.
const maxSavedBytes = 16 << 20

// trees is the recorded state of the files below some mount points.
type trees struct {
	roots       map[string]*file
	mountPoints []string // where a tree ends
	save        []string
	savedBytes  int64
}

// file is the recorded state of a file or directory.
type file struct {
	attributes
	// changed is the time of its last change. No process can set that time, so a file that still has
	// it has its old content.
	changed  unix.Timespec
	children map[string]*file // of a directory
	content  []byte           // of a regular file that was saved; otherwise nil
	extended string           // the extended attributes of a directory or a saved file
}

// attributes are the attributes that can be restored.
type attributes struct {
	mode, uid, gid uint32
	modified       unix.Timespec
}

func attributesOf(st *unix.Stat_t) attributes {
	return attributes{st.Mode, st.Uid, st.Gid, st.Mtim}
}

func (a attributes) is(kind uint32) bool { return a.mode&unix.S_IFMT == kind }

// recordTrees records the files below roots, down to the next mount points. It saves the files of
// save.
func recordTrees(roots, mountPoints, save []string) (*trees, error) {
	t := &trees{roots: map[string]*file{}, mountPoints: mountPoints, save: save}
	for _, root := range roots {
		f, err := t.record(root)
		if err != nil {
			return nil, err
		}
		t.roots[root] = f
	}
	return t, nil
}

func (t *trees) record(at string) (f *file, err error) {
	var st unix.Stat_t
	if err := unix.Lstat(at, &st); err != nil {
		return nil, &fs.PathError{Op: "lstat", Path: at, Err: err}
	}
	f = &file{attributes: attributesOf(&st), changed: st.Ctim}
	if f.is(unix.S_IFREG) && slices.Contains(t.save, at) && t.savedBytes+st.Size <= maxSavedBytes {
		t.savedBytes += st.Size
		f.extended = extendedAttributes(at)
		f.content, err = os.ReadFile(at)
	}
	if !f.is(unix.S_IFDIR) {
		return f, err
	}
	f.children, f.extended = map[string]*file{}, extendedAttributes(at)
	names, err := t.list(at)
	for _, name := range names {
		if f.children[name], err = t.record(path.Join(at, name)); err != nil {
			break
		}
	}
	return f, err
}

// list returns the names in a directory, without mount points.
func (t *trees) list(dir string) ([]string, error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	names, err := d.Readdirnames(0)
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.Contains(t.mountPoints, path.Join(dir, name))
	}), err
}

// restore restores the tree at a root, if it was recorded, and returns the paths for which that
// failed.
func (t *trees) restore(root string) (changed []string) {
	if f := t.roots[root]; f != nil {
		t.restoreFile(root, f, &changed)
	}
	return changed
}

var errNotSaved = errors.New("the file was not saved")

func (t *trees) restoreFile(at string, f *file, changed *[]string) {
	var st unix.Stat_t // stays zero if the file is missing
	_ = unix.Lstat(at, &st)
	now := attributesOf(&st)
	untouched := now == f.attributes && st.Ctim == f.changed
	var err error
	switch {
	case f.children != nil: // even if it is untouched, since some file systems count whole seconds
		err = t.restoreDirectory(at, f, now, changed)
	case untouched:
	case f.content != nil:
		if !now.is(unix.S_IFREG) {
			err = os.RemoveAll(at)
		}
		if err == nil { // in place, since the file may be mounted
			err = os.WriteFile(at, f.content, 0o600)
		}
	default:
		err = errNotSaved
	}
	if err != nil || !untouched && !f.restoreAttributes(at) {
		*changed = append(*changed, at)
	}
}

func (t *trees) restoreDirectory(at string, f *file, now attributes, changed *[]string) error {
	if !now.is(unix.S_IFDIR) {
		if err := errors.Join(os.RemoveAll(at), os.Mkdir(at, 0o700)); err != nil {
			return err
		}
	}
	names, err := t.list(at)
	isRecorded := func(name string) bool { return f.children[name] != nil }
	if added := slices.DeleteFunc(names, isRecorded); err == nil && len(added) > 0 {
		for _, name := range added {
			_ = os.RemoveAll(path.Join(at, name)) // the directory is read again
		}
		names, err = t.list(at)
		for _, name := range slices.DeleteFunc(names, isRecorded) {
			*changed = append(*changed, path.Join(at, name))
		}
	}
	for name, child := range f.children {
		t.restoreFile(path.Join(at, name), child, changed)
	}
	return err
}

// restoreAttributes sets the attributes, and reports whether the file then has the recorded ones.
func (f *file) restoreAttributes(at string) bool {
	// The attributes are read back, so errors do not matter.
	_ = unix.Lchown(at, int(f.uid), int(f.gid))
	_ = unix.Chmod(at, f.mode&^unix.S_IFMT)
	_ = unix.UtimesNano(at, []unix.Timespec{{Nsec: unix.UTIME_OMIT}, f.modified})
	var st unix.Stat_t
	return unix.Lstat(at, &st) == nil && attributesOf(&st) == f.attributes &&
		extendedAttributes(at) == f.extended
}

// extendedAttributes returns the names and values of a file's extended attributes as one text.
func extendedAttributes(at string) string {
	size, err := unix.Llistxattr(at, nil)
	if err != nil || size == 0 { // the file system may have no such attributes
		return ""
	}
	const maxSize = 64 << 10 // of the list and of each value
	buf := make([]byte, maxSize)
	size, _ = unix.Llistxattr(at, buf) // it may be 0 now: an overlay hides its own attributes
	all := strings.FieldsFunc(string(buf[:max(size, 0)]), func(r rune) bool { return r == 0 })
	for i, name := range all {
		size, _ := unix.Lgetxattr(at, name, buf)
		all[i] += "=" + string(buf[:max(size, 0)])
	}
	slices.Sort(all)
	return strings.Join(all, "\x00")
}
