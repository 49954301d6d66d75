//go:build unix

package detach

import "syscall"

// Attributes returns the attributes of a process that leads its own session and process group.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// Kill kills such a process and its children.
func Kill(pid int) error { return syscall.Kill(-pid, syscall.SIGKILL) }
