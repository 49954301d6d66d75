//go:build !linux

package driver

import "os"

// isDrained cannot tell here. In a run, client programs are always started on Linux.
func isDrained(*os.File) bool { return false }
