//go:build !linux

package launcher

import (
	"errors"
	"net"
	"os"
)

// Give returns an error: containers run on another kernel.
func Give(*net.UnixConn, map[byte]*os.File) error { return errors.ErrUnsupported }

// Take does nothing: this process is in no container.
func Take() error { return nil }
