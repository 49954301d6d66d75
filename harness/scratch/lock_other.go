//go:build !unix

package scratch

import (
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/internal/files/owned"
)

// lock keeps a file in dir open, since an open file cannot be removed on this platform.
func lock(dir string) (unlock func(), err error) {
	f, err := os.Create(filepath.Join(dir, ".lock"))
	if err != nil {
		return nil, err
	}
	return func() {
		_ = f.Close()
		_ = owned.Remove(dir)
	}, nil
}
