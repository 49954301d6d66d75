//go:build unix

package program

import (
	"os"
	"syscall"
)

// The flags of flock.
const (
	lockShared    = syscall.LOCK_SH
	lockExclusive = syscall.LOCK_EX
	lockNoWait    = syscall.LOCK_NB
)

// flock locks a file until it is closed.
func flock(f *os.File, how int) error { return syscall.Flock(int(f.Fd()), how) }
