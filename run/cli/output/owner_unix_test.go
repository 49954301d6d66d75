//go:build unix

package output

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAReplacedFileKeepsItsOwnerAndMode(t *testing.T) {
	path, owner, group := filepath.Join(t.TempDir(), "plan.yaml"), os.Getuid(), os.Getgid()
	if owner == 0 {
		owner, group = 4321, 8765
	}
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(path, owner, group); err != nil {
		t.Fatal(err)
	}
	err := Write(path, func(w io.Writer) error {
		_, err := io.WriteString(w, "new text")
		return err
	})
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		t.Fatal(err, statErr)
	}
	stat := info.Sys().(*syscall.Stat_t)
	if int(stat.Uid) != owner || int(stat.Gid) != group || info.Mode() != 0o600 || info.Size() != 8 {
		t.Errorf("got %d:%d, %v and %d bytes; want %d:%d, the old mode and the new text", stat.Uid,
			stat.Gid, info.Mode(), info.Size(), owner, group)
	}
}
