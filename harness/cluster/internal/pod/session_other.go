//go:build !unix

package pod

import "syscall"

// ownSession returns nil: this system has no sessions.
func ownSession() *syscall.SysProcAttr { return nil }
