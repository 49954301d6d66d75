package simulated

import (
	"os"
	"syscall"
)

// newPipe is [os.Pipe] for a pipe that never blocks. Once a process has had a descriptor that does,
// the tracer must trap all its reads and writes.
func newPipe() (r, w *os.File, err error) {
	var ends [2]int
	if err := syscall.Pipe2(ends[:], syscall.O_CLOEXEC|syscall.O_NONBLOCK); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	return os.NewFile(uintptr(ends[0]), "|0"), os.NewFile(uintptr(ends[1]), "|1"), nil
}
