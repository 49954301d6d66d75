//go:build !unix

package cputime

import "time"

// Self reports that the system does not measure the CPU time of this process.
func Self() (time.Duration, bool) { return 0, false }

// Tree reports that the system does not measure the CPU time of this process and its descendants.
func Tree() (time.Duration, bool) { return 0, false }
