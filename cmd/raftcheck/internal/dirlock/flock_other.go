//go:build !unix

package dirlock

import "os"

// The modes of a lock.
const (
	Shared Mode = 1 << iota
	Exclusive
	NoWait
)

// flock does nothing. The locks separate commands that start nodes, and this operating system
// cannot start nodes.
func flock(*os.File, Mode) error { return nil }
