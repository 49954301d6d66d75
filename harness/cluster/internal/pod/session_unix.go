//go:build unix

package pod

import "syscall"

// ownSession returns the attributes of a process that has its own session, without a terminal.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
