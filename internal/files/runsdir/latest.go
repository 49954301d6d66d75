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

// ErrForeign says that something of the user has the name [Latest]. That fails no command.
var ErrForeign = errors.New("not a link to a run, so raftcheck does not replace it")

// LatestRun returns the name of the run for which the [Latest] at path stands. That run need not
// exist. Archives return the link as a link, as a copy of the run, or as a file that holds the
// target. LatestRun returns "" if there is nothing at path, or something of the user.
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
		name = strings.TrimSpace(string(head(path)))
	case IsRun(path) && hasOnlyRunFiles(path):
		name = idOf(path)
	}
	if !runName.MatchString(name) {
		return ""
	}
	return name
}

// RemoveLatest removes the [Latest] at path, unless it belongs to the user. If it is the only copy
// of a run, the run gets its name back.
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
	path += string(filepath.Separator) // does not match a link that has taken its place meanwhile
	if !hasAny(dir, name) {
		return os.Rename(path, filepath.Join(dir, name))
	}
	trash, err := os.MkdirTemp(dir, "."+Latest+"-")
	if err != nil {
		return err
	}
	return errors.Join(os.Rename(path, filepath.Join(trash, name)), os.RemoveAll(trash))
}
