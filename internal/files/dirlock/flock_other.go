//go:build !unix

package dirlock

import "os"

// The modes of a lock.
const (
	Shared Mode = 1 << iota
	Exclusive
	NoWait
)

// flock does nothing, since this operating system cannot lock a directory. Its only runs test a
// running cluster, which has a lock of its own.
func flock(*os.File, Mode) error { return nil }
