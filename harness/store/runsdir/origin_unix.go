//go:build unix

package runsdir

import "syscall"

// fileNumber returns the inode number of a file, or 0 if it is unknown.
func fileNumber(path string) uint64 {
	var stat syscall.Stat_t
	_ = syscall.Lstat(path, &stat) // an error leaves the number 0
	return stat.Ino
}
