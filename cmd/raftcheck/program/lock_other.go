//go:build !unix

package program

import "os"

// The flags of flock.
const (
	lockShared = 1 << iota
	lockExclusive
	lockNoWait
)

// flock does nothing. The locks keep running suites apart, and this system starts no nodes.
func flock(*os.File, int) error { return nil }
