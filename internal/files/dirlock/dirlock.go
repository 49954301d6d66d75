// Package dirlock locks directories against other processes. A lock leaves no file behind, and is
// released when the process ends.
package dirlock

import (
	"fmt"
	"os"
)

// Mode says how to lock a directory: Shared or Exclusive, and optionally NoWait.
type Mode int

// Lock creates a directory, and locks it until the file is closed. With [NoWait], the error wraps
// [syscall.EWOULDBLOCK] if another process holds a conflicting lock.
func Lock(dir string, mode Mode) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := flock(f, mode); err != nil {
		_ = f.Close() // nothing was written to the file
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return f, nil
}
