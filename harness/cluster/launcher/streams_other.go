//go:build !linux

package launcher

import (
	"errors"
	"net"
	"os"
)

// SendStreams returns an error: containers run on another kernel.
func SendStreams(*net.UnixConn, map[byte]*os.File) error { return errors.ErrUnsupported }

// ReplaceStreams does nothing: this process is in no container.
func ReplaceStreams() error { return nil }
