package attach

import (
	"io/fs"
	"os"
	"syscall"
)

// detached returns the attributes of a process that does not receive Ctrl-C.
func detached() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// killGroup kills such a process, but not its children.
func killGroup(pid int) error {
	p, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	return p.Kill()
}

// isPrivate returns true: the files in a user's profile inherit its access control list.
func isPrivate(fs.FileInfo) bool { return true }

// syncDir does nothing, since Windows cannot sync a directory.
func syncDir(string) error { return nil }
