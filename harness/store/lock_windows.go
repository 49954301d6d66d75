package store

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

func lock(f *os.File) error { return tryLock(f, windows.LOCKFILE_EXCLUSIVE_LOCK) }

// locked reports whether another process holds the lock.
func locked(f *os.File) bool { return errors.Is(tryLock(f, 0), windows.ERROR_LOCK_VIOLATION) }

// tryLock locks a byte far beyond the end of the file, since a lock also keeps others from reading.
func tryLock(f *os.File, flags uint32) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), flags|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0,
		&windows.Overlapped{OffsetHigh: 1})
}
