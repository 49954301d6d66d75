// Package scratch creates temporary directories. If a program is killed before it removes them, the
// next program that calls [Dir] or [Sweep] removes them.
package scratch

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/internal/files/owned"
)

// prefix begins the name of every directory that [Dir] creates.
const prefix = "raftcheck-tmp-"

// minAge is how old an unlocked directory must be before [Sweep] removes it. A younger directory
// may belong to a program that has just created it and has not locked it yet.
const minAge = time.Minute

// Dir creates a temporary directory; kind becomes a part of its name. The function remove removes
// the directory. If this program ends without calling remove, the next program that calls Dir
// removes the directory, provided that its hidden marker file is still there.
func Dir(kind string) (dir string, remove func(), err error) {
	Sweep()
	dir, err = os.MkdirTemp("", prefix+kind+"-")
	if err != nil {
		return "", nil, err
	}
	if err := owned.Mark(dir); err != nil {
		_ = os.Remove(dir)
		return "", nil, err
	}
	lock := lockOf(dir)
	if err := lock.Lock(); err != nil {
		_ = owned.Remove(dir)
		return "", nil, err
	}
	return dir, func() {
		_ = lock.Close()      // Windows cannot remove an open file
		_ = owned.Remove(dir) // if this fails, a later Sweep tries again
	}, nil
}

// Sweep removes the directories whose programs have ended, and returns their names. It keeps the
// directories of other users, and directories that [Dir] did not create.
func Sweep() []string {
	entries, _ := os.ReadDir(os.TempDir()) // directories that cannot be listed stay
	var removed []string
	for _, e := range entries {
		dir := filepath.Join(os.TempDir(), e.Name())
		if !strings.HasPrefix(e.Name(), prefix) || !owned.Is(dir) {
			continue
		}
		if info, err := e.Info(); err != nil || time.Since(info.ModTime()) < minAge {
			continue
		}
		lock := lockOf(dir)
		if free, _ := lock.TryLock(); !free {
			continue // it is in use, or belongs to another user
		}
		// Unlocking before the removal is safe, because programs never reuse a directory.
		_ = lock.Close()
		if owned.Remove(dir) == nil {
			removed = append(removed, dir)
		}
	}
	return removed
}

// lockOf returns the lock that a program holds while it uses dir.
func lockOf(dir string) *flock.Flock {
	if runtime.GOOS == "windows" { // Windows can lock only files
		return flock.New(filepath.Join(dir, ".lock"))
	}
	return flock.New(dir, flock.SetFlag(os.O_RDONLY))
}
