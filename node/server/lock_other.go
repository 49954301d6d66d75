//go:build !unix

package server

import (
	"errors"
	"fmt"
	"os"
)

// ErrInUse reports that another process uses the data directory.
var ErrInUse = errors.New("another process uses this data directory")

// lockDir returns an error: without a lock, two nodes could write to the same directory. The package
// compiles on this system only because raftcheck contains it.
func lockDir(string) (*os.File, error) {
	return nil, fmt.Errorf("lock: %w", errors.ErrUnsupported)
}
