package local

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// KeepProgram copies a node's program to a place where it does not change, and returns the path of
// the copy. The path contains a digest of the program, so it also identifies what was run, and the
// same program is copied only once.
func KeepProgram(path string) (string, error) { return KeepProgramAs(path, filepath.Base(path)) }

// KeepProgramAs is [KeepProgram] with another name for the copy: some programs depend on their
// names.
func KeepProgramAs(path, name string) (string, error) {
	from, err := os.Open(path)
	if err != nil {
		return "", &Error{Problem: "read the node's program", Err: err,
			Advice: "correct its path; examples/build.sh builds some real systems"}
	}
	defer from.Close()
	dir := programsDir()
	if !canHoldPrograms(dir) {
		return "", &Error{Problem: "programs cannot be stored in " + dir + " and run there",
			Advice: otherDiskAdvice}
	}
	if err := lockPrograms(unix.LOCK_SH); err != nil {
		return "", &Error{Problem: "lock the copies of programs", Err: err, Advice: otherDiskAdvice}
	}
	copyPath, err := storeCopy(from, dir, name)
	if err != nil {
		return "", &Error{Problem: "copy the node's program", Err: err, Advice: otherDiskAdvice}
	}
	return copyPath, nil
}

// otherDiskAdvice is the advice for when the copies cannot be stored.
const otherDiskAdvice = "free some space there, or set XDG_CACHE_HOME to a directory on " +
	"another disk, which is not mounted noexec"

// storeCopy writes a program to dir/<digest>/name, unless that file exists, and returns its path.
func storeCopy(from io.Reader, dir, name string) (string, error) {
	to, err := os.CreateTemp(dir, "new-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.Remove(to.Name()) }() // fails after a successful rename
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, sum), from)
	if err := errors.Join(err, to.Chmod(0o755), to.Close()); err != nil {
		return "", err
	}
	copyPath := filepath.Join(dir, digestDirName(sum), name)
	if err := os.MkdirAll(filepath.Dir(copyPath), 0o755); err != nil {
		return "", err
	}
	if exists(copyPath) {
		return copyPath, nil
	}
	return copyPath, os.Rename(to.Name(), copyPath)
}

// digestDirName returns the name of the folder for the copies of a program with that digest.
func digestDirName(sum hash.Hash) string { return hex.EncodeToString(sum.Sum(nil))[:16] }

// programsDir returns the directory in which [KeepProgram] stores its copies.
func programsDir() string {
	return filepath.Join(filepath.Dir(runsDir("")), "programs")
}

// lockPrograms locks [programsDir] until this process ends. mode holds the flags of flock(2): a
// process that uses copies takes a shared lock, and [RemovePrograms] an exclusive lock.
func lockPrograms(mode int) error {
	// Use a raw descriptor. The garbage collector would close an unreferenced os.File or
	// flock.Flock, and so release the lock.
	fd, err := unix.Open(programsDir(), unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	err = unix.Flock(fd, mode)
	if err != nil {
		_ = unix.Close(fd)
	}
	return err
}

// RemovePrograms removes all copies, unless a running raftcheck may still need a copy. Other files
// stay.
func RemovePrograms() error {
	switch err := lockPrograms(unix.LOCK_EX | unix.LOCK_NB); {
	case errors.Is(err, unix.EWOULDBLOCK), errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	entries, err := os.ReadDir(programsDir())
	errs := []error{err}
	for _, e := range entries { // keep the directory: others may wait for its lock
		path := filepath.Join(programsDir(), e.Name())
		if e.IsDir() {
			errs = append(errs, removeCopies(path))
		} else if partialCopy.MatchString(e.Name()) {
			errs = append(errs, os.Remove(path))
		}
	}
	return errors.Join(errs...)
}

// partialCopy matches the name of a copy that is not complete.
var partialCopy = regexp.MustCompile(`^new-\d+$`)

// removeCopies removes the files in dir whose digest is the name of dir, then dir if it is empty.
func removeCopies(dir string) error {
	entries, err := os.ReadDir(dir)
	errs, entriesLeft := []error{err}, len(entries)
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); e.Type().IsRegular() && isCopy(path) {
			errs = append(errs, os.Remove(path))
			entriesLeft--
			if entriesLeft == 0 {
				errs = append(errs, os.Remove(dir))
			}
		}
	}
	return errors.Join(errs...)
}

// isCopy reports whether a file is in the folder for its digest.
func isCopy(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return err == nil && digestDirName(sum) == filepath.Base(filepath.Dir(path))
}
