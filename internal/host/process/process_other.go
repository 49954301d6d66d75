//go:build !linux

package process

import "io"

// RelaxAllTimers does nothing on this system.
func RelaxAllTimers() {}

// Polled returns r on this system.
func Polled(r io.Reader) io.Reader { return r }
