//go:build !unix

package scratch

import (
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/internal/owned"
)

// lock holds a file open within, since an open file cannot be removed here.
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
