package pod

import "golang.org/x/sys/unix"

func readPipe(fd uintptr, buf []byte) (int, error) { return unix.Read(int(fd), buf) }

// unreadBytes returns the number of bytes in a pipe.
func unreadBytes(fd uintptr) (int, error) { return unix.IoctlGetInt(int(fd), unix.TIOCINQ) }
