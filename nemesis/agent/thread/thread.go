//go:build linux

// Package thread runs functions on threads that are not reused.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
package thread

import "github.com/raftcheck/raftcheck/internal/host/thread"

// Discard calls do on a thread that ends afterwards, and returns the error of do. It never uses the
// main thread. If do panics, Discard panics on the caller's goroutine.
func Discard(do func() error) error { return thread.Discard(do) }
