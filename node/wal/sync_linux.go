package wal

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// datasync makes contents and size durable, but not the timestamps, which saves a journal commit
// per call on ext4.
func datasync(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
