package runsdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Latest is the name of the link to the run that was saved last.
const Latest = "latest"

// ErrForeign means that a file or directory of the user has the name [Latest]. No command fails
// because of it.
var ErrForeign = errors.New("not a link to a run, so raftcheck does not replace it")

// LatestRun returns the name of the run that the [Latest] link at path refers to. That run need not
// exist. After being archived and extracted, the link may have become a copy of the run, or a file
// that holds the target; LatestRun accepts these forms too. It returns "" if path does not exist or
// belongs to the user.
func LatestRun(path string) string {
	info, err := os.Lstat(path)
	if err != nil || info.Name() != Latest {
		return ""
	}
	var name string
	switch {
	case info.Mode().Type() == fs.ModeSymlink:
		target, _ := os.Readlink(path) // without a target there is no name
		if name = filepath.Base(target); name == target && hasAny(path, "nodes") {
			return name // the run may have any name
		}
	case !info.IsDir():
		name = strings.TrimSpace(string(readHead(path)))
	case IsRun(path) && hasOnlyRunFiles(path):
		name = idOf(path)
	}
	if !runName.MatchString(name) {
		return ""
	}
	return name
}

// RemoveLatest removes the [Latest] at path, unless it belongs to the user. If it is the only copy
// of a run, it is renamed to the name of that run instead.
func RemoveLatest(path string) error {
	name := LatestRun(path)
	if name == "" {
		return nil
	}
	var err error
	if info, statErr := os.Lstat(path); statErr == nil && info.IsDir() {
		err = removeCopy(path, name)
	} else {
		err = os.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) { // another run was faster
		return nil
	}
	return err
}

// removeCopy removes a [Latest] that is a copy of the run with that name. It renames the copy
// first, since a half-deleted copy would pass for a directory of the user.
func removeCopy(path, name string) error {
	dir := filepath.Dir(path)
	// With a trailing separator, the rename fails if another run has replaced the copy with a link.
	path += string(filepath.Separator)
	if !hasAny(dir, name) {
		return os.Rename(path, filepath.Join(dir, name))
	}
	trash, err := os.MkdirTemp(dir, "."+Latest+"-")
	if err != nil {
		return err
	}
	return errors.Join(os.Rename(path, filepath.Join(trash, name)), os.RemoveAll(trash))
}
