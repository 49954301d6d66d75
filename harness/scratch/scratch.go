// Package scratch creates temporary directories. If a program is killed before it removes them, the
// next program does.
package scratch

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/owned"
)

// prefix is the beginning of all names.
const prefix = "raftcheck-tmp-"

// young is the age at which other programs may remove a directory without a lock: it is created
// before it is locked.
const young = time.Minute

// Dir creates a temporary directory; kind becomes a part of its name. remove removes it. If this
// program ends before that, the next one that calls Dir does, as long as the hidden file in the
// directory is there.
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
	unlock, err := lock(dir)
	if err != nil {
		_ = owned.Remove(dir)
		return "", nil, err
	}
	return dir, func() {
		_ = owned.Remove(dir) // the next program removes what remains
		unlock()
	}, nil
}

// Sweep removes the directories whose programs have ended, and returns their names. It keeps those
// of other users, and those that [Dir] did not create.
func Sweep() []string {
	entries, _ := os.ReadDir(os.TempDir()) // what cannot be listed stays
	var removed []string
	for _, e := range entries {
		dir := filepath.Join(os.TempDir(), e.Name())
		if !strings.HasPrefix(e.Name(), prefix) || !owned.Is(dir) {
			continue
		}
		if info, err := e.Info(); err != nil || time.Since(info.ModTime()) < young {
			continue
		}
		unlock, err := lock(dir)
		if err != nil {
			continue // it is in use, or belongs to another user
		}
		if owned.Remove(dir) == nil {
			removed = append(removed, dir)
		}
		unlock()
	}
	return removed
}
