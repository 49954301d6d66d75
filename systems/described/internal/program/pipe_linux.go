package program

import (
	"os"

	"golang.org/x/sys/unix"
)

// isDrained reports whether the other side has read all that was written to a pipe.
func isDrained(pipe *os.File) (drained bool) {
	conn, err := pipe.SyscallConn()
	if err != nil {
		return false
	}
	err = conn.Control(func(fd uintptr) {
		unread, err := unix.IoctlGetInt(int(fd), unix.TIOCINQ)
		drained = err == nil && unread == 0
	})
	return err == nil && drained
}
