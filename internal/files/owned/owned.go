// Package owned creates directories that raftcheck may remove later, even in another process.
//
// A name or a place does not show who made a directory: a user may have chosen the same name. So
// [Mkdir] leaves a mark, and [Remove] removes nothing without it.
package owned

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// markName returns the name of the empty file that marks dir. It contains the name of dir, so that
// a directory which the user has copied or renamed loses its mark, and is never removed.
func markName(dir string) string { return ".raftcheck-" + filepath.Base(dir) }

// Mkdir creates and marks a directory. If it exists, the error is [fs.ErrExist].
func Mkdir(dir string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if err := Mark(dir); err != nil {
		return errors.Join(err, os.Remove(dir))
	}
	return nil
}

// Mark marks a directory that the caller has just created, or knows by other means to be ours.
func Mark(dir string) error { return os.WriteFile(filepath.Join(dir, markName(dir)), nil, 0o644) }

// Is reports whether dir is a marked directory. A link to such a directory is not.
func Is(dir string) bool {
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	_, err = os.Lstat(filepath.Join(dir, markName(dir)))
	return err == nil
}

// Remove removes a marked directory with its content, including read-only directories. It follows
// no link and enters no mount. If anything remains, so does the mark, and a later call can try
// again. A missing directory is no error.
func Remove(dir string) error {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if !Is(dir) {
		return fmt.Errorf("remove %s: raftcheck did not create it", dir)
	}
	parent, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	if err = remove(parent, filepath.Base(dir), markName(dir)); err != nil {
		_ = Mark(dir) // a file may have appeared after the mark was removed
	}
	return err
}

// remove removes the entry name of parent. If the entry is a directory, its file markFile is
// removed only after all its other entries are gone. markFile may be empty. The error is about the
// first entry that remains.
func remove(parent *os.Root, name, markFile string) error {
	err := parent.Remove(name)
	// Descend only if the error is "not empty", which matches fs.ErrExist. A mount point fails with
	// "busy" instead, and so is never entered.
	if errors.Is(err, fs.ErrExist) {
		if err := removeContents(parent, name, markFile); err != nil {
			return err
		}
		err = parent.Remove(name)
	}
	return removeError(parent, name, err)
}

// removeContents removes the content of a directory for [remove].
func removeContents(parent *os.Root, name, markFile string) (firstErr error) {
	if info, err := parent.Lstat(name); err == nil && info.Mode().Perm()&0o700 != 0o700 {
		_ = parent.Chmod(name, 0o700) // if Chmod fails, the removal below reports the problem
	}
	dir, err := parent.OpenRoot(name)
	if err != nil {
		return removeError(parent, name, err)
	}
	defer dir.Close()
	entries, err := fs.ReadDir(dir.FS(), ".")
	if err != nil {
		return removeError(parent, name, err)
	}
	for _, e := range entries {
		if e.Name() == markFile {
			continue
		}
		if err := remove(dir, e.Name(), ""); firstErr == nil {
			firstErr = err
		}
	}
	if firstErr != nil || markFile == "" {
		return firstErr
	}
	return remove(dir, markFile, "")
}

// removeError adds the whole path to an error about an entry of parent. It returns nil if the entry
// is gone.
func removeError(parent *os.Root, name string, err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return fmt.Errorf("remove %s: %w", filepath.Join(parent.Name(), name), err)
}
