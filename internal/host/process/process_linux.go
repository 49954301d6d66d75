package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ExitCode returns the exit code of a process as a shell and Docker report it: 128 plus the number
// of the signal if a signal ended it.
func ExitCode(state *os.ProcessState) int {
	if ws, ok := state.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return state.ExitCode()
}

// timerSlack is how late the kernel may fire the timers of a run's processes. The runtime of a busy
// Go program polls its threads every 20 µs. With the default slack of 50 µs, that polling takes a
// fifth of a run's CPU time, which parallel runs need. Little precision is lost: the timers of an
// idle Go program are only accurate to a millisecond anyway.
const timerSlack = time.Millisecond

// RelaxTimers lets the kernel delay the timers of this thread by up to a millisecond. The processes
// that the thread starts inherit that.
func RelaxTimers() error {
	return unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0)
}

// RelaxAllTimers is [RelaxTimers] for all threads of this process. In a program with C code it
// needs CAP_SYS_NICE, and otherwise does nothing.
func RelaxAllTimers() {
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK,
		uintptr(timerSlack), 0)
	if errno == 0 {
		return
	}
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads {
		_ = os.WriteFile("/proc/"+t.Name()+"/timerslack_ns", fmt.Append(nil, int64(timerSlack)), 0)
	}
}

// Polled returns a reader to use instead of r. If r is an inherited pipe, the reader waits in Go's
// network poller. A blocking read would hand each message over to another thread.
func Polled(r io.Reader) io.Reader {
	f, ok := r.(*os.File)
	if !ok {
		return r
	}
	// Only a pipe is made non-blocking. A socket or a terminal may share that mode with the standard
	// output.
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return r
	}
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return r
	}
	_ = unix.SetNonblock(fd, true) // blocking reads work too
	return os.NewFile(uintptr(fd), f.Name())
}

// LeaveStopped detaches from a process that this thread has traced since its start. The process has
// not run any instruction of its program, and stays stopped until it is continued.
func LeaveStopped(pid int) error {
	var ws unix.WaitStatus
	for {
		_, err := unix.Wait4(pid, &ws, unix.WALL, nil)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err == nil && !ws.Stopped() {
			err = unix.ESRCH
		}
		if err != nil {
			return fmt.Errorf("wait for the process to reach its first instruction: %w", err)
		}
		break
	}
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(pid), 0,
		uintptr(unix.SIGSTOP), 0, 0)
	if errno != 0 {
		return fmt.Errorf("leave it stopped: %w", errno)
	}
	return nil
}
