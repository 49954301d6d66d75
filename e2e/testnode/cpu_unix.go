//go:build unix

package main

import "golang.org/x/sys/unix"

// cpuTime returns the CPU time of the process in ns.
func cpuTime() int64 {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
