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
	mountPoints []string // a tree does not descend into these
	// save lists the files whose contents are saved, and savedBytes is their total size so far.
	save       []string
	savedBytes int64
}

// file is the recorded state of a file or directory.
type file struct {
	attributes
	// ctime is the inode's change time. No process can set it, so a file with the same ctime still has
	// the same content.
	ctime    unix.Timespec
	children map[string]*file // of a directory
	content  []byte           // of a regular file that was saved; otherwise nil
	xattrs   string           // the extended attributes of a directory or a saved file
}

// attributes are the attributes that can be restored.
type attributes struct {
	mode, uid, gid uint32
	mtime          unix.Timespec
}

func attributesOf(st *unix.Stat_t) attributes {
	return attributes{st.Mode, st.Uid, st.Gid, st.Mtim}
}

func (a attributes) hasType(kind uint32) bool { return a.mode&unix.S_IFMT == kind }

// recordTrees records the files below roots, without descending into mountPoints. It also saves the
// contents of the files listed in save.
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

func (t *trees) record(filePath string) (f *file, err error) {
	var st unix.Stat_t
	if err := unix.Lstat(filePath, &st); err != nil {
		return nil, &fs.PathError{Op: "lstat", Path: filePath, Err: err}
	}
	f = &file{attributes: attributesOf(&st), ctime: st.Ctim}
	if f.hasType(unix.S_IFREG) && slices.Contains(t.save, filePath) &&
		t.savedBytes+st.Size <= maxSavedBytes {
		t.savedBytes += st.Size
		f.xattrs = extendedAttributes(filePath)
		f.content, err = os.ReadFile(filePath)
	}
	if !f.hasType(unix.S_IFDIR) {
		return f, err
	}
	f.children, f.xattrs = map[string]*file{}, extendedAttributes(filePath)
	names, err := t.list(filePath)
	for _, name := range names {
		if f.children[name], err = t.record(path.Join(filePath, name)); err != nil {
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
func (t *trees) restore(root string) (unrestored []string) {
	if f := t.roots[root]; f != nil {
		t.restoreFile(root, f, &unrestored)
	}
	return unrestored
}

var errNotSaved = errors.New("the file was not saved")

// restoreFile returns the file or directory at filePath to the recorded state f. It appends the
// paths that it cannot restore to unrestored.
func (t *trees) restoreFile(filePath string, f *file, unrestored *[]string) {
	var st unix.Stat_t // stays zero if the file is missing
	_ = unix.Lstat(filePath, &st)
	current := attributesOf(&st)
	untouched := current == f.attributes && st.Ctim == f.ctime
	var err error
	switch {
	case f.children != nil:
		// Check even a directory that looks untouched: timestamps may have only whole seconds.
		err = t.restoreDirectory(filePath, f, current, unrestored)
	case untouched:
	case f.content != nil:
		if !current.hasType(unix.S_IFREG) {
			err = os.RemoveAll(filePath)
		}
		if err == nil { // in place, since the file may be mounted
			err = os.WriteFile(filePath, f.content, 0o600)
		}
	default:
		err = errNotSaved
	}
	if err != nil || !untouched && !f.restoreAttributes(filePath) {
		*unrestored = append(*unrestored, filePath)
	}
}

func (t *trees) restoreDirectory(
	filePath string, f *file, current attributes, unrestored *[]string,
) error {
	if !current.hasType(unix.S_IFDIR) {
		if err := errors.Join(os.RemoveAll(filePath), os.Mkdir(filePath, 0o700)); err != nil {
			return err
		}
	}
	names, err := t.list(filePath)
	isRecorded := func(name string) bool { return f.children[name] != nil }
	if added := slices.DeleteFunc(names, isRecorded); err == nil && len(added) > 0 {
		for _, name := range added {
			_ = os.RemoveAll(path.Join(filePath, name)) // a failure shows in the next listing
		}
		names, err = t.list(filePath)
		for _, name := range slices.DeleteFunc(names, isRecorded) {
			*unrestored = append(*unrestored, path.Join(filePath, name))
		}
	}
	for name, child := range f.children {
		t.restoreFile(path.Join(filePath, name), child, unrestored)
	}
	return err
}

// restoreAttributes sets the attributes, and reports whether the file then has the recorded ones.
func (f *file) restoreAttributes(filePath string) bool {
	// The attributes are read back, so errors do not matter.
	_ = unix.Lchown(filePath, int(f.uid), int(f.gid))
	_ = unix.Chmod(filePath, f.mode&^unix.S_IFMT)
	_ = unix.UtimesNano(filePath, []unix.Timespec{{Nsec: unix.UTIME_OMIT}, f.mtime})
	var st unix.Stat_t
	return unix.Lstat(filePath, &st) == nil && attributesOf(&st) == f.attributes &&
		extendedAttributes(filePath) == f.xattrs
}

// extendedAttributes returns the names and values of a file's extended attributes as one text.
func extendedAttributes(filePath string) string {
	size, err := unix.Llistxattr(filePath, nil)
	if err != nil || size == 0 { // the file system may have no such attributes
		return ""
	}
	const maxSize = 64 << 10 // of the list and of each value
	buf := make([]byte, maxSize)
	size, _ = unix.Llistxattr(filePath, buf) // it may be 0 now: an overlay hides its own attributes
	all := strings.FieldsFunc(string(buf[:max(size, 0)]), func(r rune) bool { return r == 0 })
	for i, name := range all {
		size, _ := unix.Lgetxattr(filePath, name, buf)
		all[i] += "=" + string(buf[:max(size, 0)])
	}
	slices.Sort(all)
	return strings.Join(all, "\x00")
}
