//go:build !unix

package store

import "os"

// Without file locks, raftcheck starts no runs on this platform; it only checks saved runs.
func lock(*os.File) error  { return nil }
func locked(*os.File) bool { return false }
