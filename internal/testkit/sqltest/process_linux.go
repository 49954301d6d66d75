package sqltest

import (
	"os"
	"syscall"
)

// processAttributes makes a process drop root, and die with a test that crashes. The kernel kills
// it when the thread that started it exits, so the caller must hold that thread while it runs.
func processAttributes() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() == 0 {
		attr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return attr
}
