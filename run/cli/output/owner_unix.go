//go:build unix

package output

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives f the user and the group of another file.
func copyOwner(f *os.File, from fs.FileInfo) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	has, want := info.Sys().(*syscall.Stat_t), from.Sys().(*syscall.Stat_t)
	if has.Uid == want.Uid && has.Gid == want.Gid { // some file systems refuse every chown
		return nil
	}
	return f.Chown(int(want.Uid), int(want.Gid))
}
