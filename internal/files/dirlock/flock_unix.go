//go:build unix

package dirlock

import (
	"os"
	"syscall"
)

// The modes of a lock.
const (
	Shared    Mode = syscall.LOCK_SH
	Exclusive Mode = syscall.LOCK_EX
	NoWait    Mode = syscall.LOCK_NB
)

// flock locks a file until it is closed.
func flock(f *os.File, mode Mode) error { return syscall.Flock(int(f.Fd()), int(mode)) }
