//go:build !linux

package driver

import "os"

// isDrained always returns false on this platform. In a run, client programs are always started on
// Linux.
func isDrained(*os.File) bool { return false }
