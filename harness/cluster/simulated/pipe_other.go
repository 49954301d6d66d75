//go:build !linux

package simulated

import "os"

func newPipe() (r, w *os.File, err error) { return os.Pipe() }
