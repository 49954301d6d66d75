//go:build !linux

package program

import "os"

// isDrained always returns false on this platform, so a program whose first request hangs is
// replaced only after [startTimeout].
func isDrained(*os.File) bool { return false }
