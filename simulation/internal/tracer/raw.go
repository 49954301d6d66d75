//go:build linux && amd64

package tracer

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file has the system calls of the tracer itself that package unix lacks.

func errorOf(errno unix.Errno) error {
	if errno == 0 {
		return nil
	}
	return errno
}

func ioctl(fd int, request uint32, arg []byte) error {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), uintptr(request),
		uintptr(unsafe.Pointer(&arg[0])))
	return errorOf(errno)
}

// sigaction sets a struct sigaction: the handler, the flags, the restorer and the mask.
func sigaction(s unix.Signal, action [4]uint64) error {
	_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(s),
		uintptr(unsafe.Pointer(&action)), 0, sigsetSize, 0, 0)
	return errorOf(errno)
}

func setPersonality(flags uintptr) error {
	_, _, errno := unix.RawSyscall(unix.SYS_PERSONALITY, flags, 0, 0)
	return errorOf(errno)
}

// peek reads from a socket without removing anything. After an error it returns nothing.
func peek(fd int, b []byte) []byte {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(&b[0])),
		uintptr(len(b)), unix.MSG_PEEK, 0, 0)
	if errno != 0 {
		return nil
	}
	return b[:n]
}

// send writes to a socket without SIGPIPE.
func send(fd int, b []byte) (int, error) {
	return unix.SendmsgN(fd, b, nil, nil, unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT)
}
