// Package dirlock locks the output directories of commands against other processes. A lock leaves
// no file behind, and is released when the process ends.
//
// Windows cannot lock a directory, so there every call succeeds without locking. Runs on Windows
// only test running clusters, which have locks of their own.
package dirlock

import (
	"errors"
	"fmt"
	"os"
	"runtime"

	"github.com/gofrs/flock"
)

// Mode says whether other processes may lock the directory at the same time.
type Mode int

// The modes of a lock.
const (
	Exclusive Mode = iota
	Shared
)

// ErrLocked means that another process holds a conflicting lock.
var ErrLocked = errors.New("locked by another process")

// Lock creates a directory if necessary, and waits for an exclusive lock on it.
func Lock(dir string) (*flock.Flock, error) {
	return acquire(dir, func(lock *flock.Flock) (bool, error) { return true, lock.Lock() })
}

// TryLock is like [Lock], but has a mode, and returns [ErrLocked] instead of waiting.
func TryLock(dir string, mode Mode) (*flock.Flock, error) {
	if mode == Shared {
		return acquire(dir, (*flock.Flock).TryRLock)
	}
	return acquire(dir, (*flock.Flock).TryLock)
}

func acquire(dir string, take func(*flock.Flock) (locked bool, err error)) (*flock.Flock, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	lock := flock.New(dir, flock.SetFlag(os.O_RDONLY)) // the default flags would create a file
	if runtime.GOOS == "windows" {
		return lock, nil
	}
	locked, err := take(lock)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	if !locked {
		return nil, ErrLocked
	}
	return lock, nil
}
