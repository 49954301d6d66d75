//go:build unix

package attach

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// detached returns the attributes of a process that leads its own session and process group.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// killGroup kills such a process and its children.
func killGroup(pid int) error { return syscall.Kill(-pid, syscall.SIGKILL) }

// isPrivate reports whether only the current user can write to a file.
func isPrivate(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid() && info.Mode().Perm()&0o022 == 0
}

// syncDir makes the names in a directory survive a power failure.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
