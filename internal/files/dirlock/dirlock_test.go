//go:build unix

package dirlock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlySharedLocksCoexist(t *testing.T) {
	for _, c := range []struct {
		first, second Mode
		want          error
	}{
		{Shared, Shared, nil},
		{Shared, Exclusive, ErrLocked},
		{Exclusive, Shared, ErrLocked},
		{Exclusive, Exclusive, ErrLocked},
	} {
		dir := filepath.Join(t.TempDir(), "out")
		first, err := TryLock(dir, c.first)
		if err != nil {
			t.Fatal(err)
		}
		second, err := TryLock(dir, c.second)
		if !errors.Is(err, c.want) {
			t.Errorf("mode %d, then %d: got %v, want %v", c.first, c.second, err, c.want)
		}
		if err == nil {
			second.Close()
		}
		first.Close()
		if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
			t.Errorf("got %v, %v; want an empty directory", files, err)
		}
	}
}
