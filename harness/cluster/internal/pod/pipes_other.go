//go:build !linux

package pod

import "errors"

// Nodes run on Linux, so they cannot write to pipes of this system.

func readPipe(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func unreadBytes(uintptr) (int, error) { return 0, errors.ErrUnsupported }
