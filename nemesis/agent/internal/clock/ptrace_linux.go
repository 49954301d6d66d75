//go:build amd64 || arm64

package clock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/thread"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// tracee is a process whose threads are stopped by ptrace. It is traced by one thread of the agent;
// when that thread ends, for whatever reason, the kernel releases the process.
type tracee struct {
	pid      int
	threads  []int               // the stopped threads
	signals  map[int]unix.Signal // received while stopped; delivered on release
	mem      *os.File
	deadline time.Time // for each wait until a thread stops
}

// stopTimeout bounds the wait for the threads of a process to stop: the threads of a frozen process
// never do.
const stopTimeout = 2 * time.Second

// stepTimeout bounds the calls that are then made in the process. A thread must not be released in
// the middle of a single step: the SIGTRAP at the end of the step would kill the process. The
// timeout is long because a step always ends, however busy the machine is.
const stepTimeout = time.Minute

// withTracee stops all threads of a process, calls do, resumes the threads, and returns how long
// that took. If oneThread is set, it stops a single thread, which is enough to make a call in the
// process. prepare, if not nil, is called before do, and may let the process run through an exec.
func withTracee(
	ctx context.Context, pid int, oneThread bool, prepare, do func(*tracee) error,
) (time.Duration, error) {
	begin := time.Now()
	// The kernel releases whatever the thread still traces when it ends.
	err := thread.Discard(func() error { return traceOnThisThread(ctx, pid, oneThread, prepare, do) })
	return time.Since(begin), err
}

func traceOnThisThread(
	ctx context.Context, pid int, oneThread bool, prepare, do func(*tracee) error,
) error {
	t := &tracee{pid: pid, signals: map[int]unix.Signal{}, deadline: time.Now().Add(stopTimeout)}
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(t.deadline) {
		t.deadline = deadline
	}
	defer t.release()
	if err := t.stopAll(oneThread); err != nil {
		return err
	}
	if prepare != nil {
		if err := prepare(t); err != nil {
			return err
		}
	}
	t.deadline = time.Now().Add(stepTimeout)
	// Open the memory only now: after an exec, a file opened earlier would show the old program.
	var err error
	if t.mem, err = os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0); err != nil {
		return err
	}
	defer func() { _ = t.mem.Close() }()
	return do(t)
}

// errNotStopping is returned if the threads of a process do not stop in time, as in a frozen
// cgroup.
var errNotStopping = errors.New("its threads do not stop; is the process frozen?")

// stopAll stops threads until none is running: running threads may start new threads meanwhile.
func (t *tracee) stopAll(oneThread bool) error {
	seen := map[int]bool{}
	for {
		dir, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", t.pid))
		if err != nil {
			return err
		}
		var fresh []int
		for _, d := range dir {
			tid, err := strconv.Atoi(d.Name())
			if err != nil || seen[tid] || oneThread && len(fresh) > 0 {
				continue
			}
			seen[tid] = true
			fresh = append(fresh, tid)
		}
		if err := t.stop(fresh); err != nil {
			return err
		}
		if len(fresh) == 0 && len(t.threads) == 0 {
			return fmt.Errorf("process %d: %w", t.pid, unix.ESRCH)
		}
		if len(fresh) == 0 || oneThread && len(t.threads) > 0 {
			return nil
		}
	}
}

// stop interrupts all the threads and then waits for each. It ignores threads that have ended.
func (t *tracee) stop(tids []int) error {
	for _, tid := range tids {
		err := unix.PtraceSeize(tid)
		if err == nil {
			err = unix.PtraceInterrupt(tid)
		}
		if err != nil && !procfs.Gone(err) {
			return fmt.Errorf("hold thread %d: %w", tid, err)
		}
	}
	for _, tid := range tids {
		if err := t.waitForInterrupt(tid); err != nil && !procfs.Gone(err) {
			return fmt.Errorf("hold thread %d: %w", tid, err)
		}
	}
	return nil
}

// waitForInterrupt waits until an interrupted thread has stopped.
func (t *tracee) waitForInterrupt(tid int) error {
	for {
		ws, err := t.wait(tid)
		if err != nil {
			return err
		}
		if isInterrupt(ws) {
			t.threads = append(t.threads, tid)
			return nil
		}
		// A pending signal is reported first.
		if err := unix.PtraceCont(tid, int(ws.StopSignal())); err != nil && !procfs.Gone(err) {
			return err
		}
	}
}

// isInterrupt reports whether a thread stopped because of PTRACE_INTERRUPT, not because of a
// signal.
func isInterrupt(ws unix.WaitStatus) bool {
	const eventStop = 128 // PTRACE_EVENT_STOP
	return int(ws)>>16 == eventStop
}

// wait waits until a thread stops. It returns ESRCH if the thread has ended.
func (t *tracee) wait(tid int) (unix.WaitStatus, error) {
	for spin := 0; ; spin++ {
		var ws unix.WaitStatus
		got, err := unix.Wait4(tid, &ws, unix.WALL|unix.WNOHANG, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.ECHILD):
			return 0, unix.ESRCH
		case err != nil:
			return 0, err
		case got == tid && ws.Stopped():
			return ws, nil
		case got == tid:
			return 0, unix.ESRCH
		}
		if time.Now().After(t.deadline) {
			return 0, errNotStopping
		}
		if spin > 100 {
			if tid == t.pid && t.mainThreadEnded() {
				return 0, unix.ESRCH
			}
			procfs.SleepBriefly(20 * time.Microsecond)
		}
	}
}

// mainThreadEnded reports whether the main thread has ended. wait4 does not report that until the
// tracer has reaped all other threads.
func (t *tracee) mainThreadEnded() bool {
	st, err := procfs.ReadProcess(fmt.Sprintf("/proc/%d", t.pid))
	return err == nil && st.State == "Z"
}

// release lets all threads continue, and delivers the signals received while they were stopped.
func (t *tracee) release() {
	for _, tid := range t.threads {
		_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(tid), 0,
			uintptr(t.signals[tid]), 0, 0)
	}
}

// stepUntil calls step repeatedly, until done returns true for the thread's registers. step runs
// one instruction or continues to the next breakpoint. Signals are deferred until the thread is
// released.
func (t *tracee) stepUntil(tid int, step func(tid int) error,
	done func(unix.PtraceRegs) bool) error {
	const maxSteps = 10_000
	for range maxSteps {
		if err := step(tid); err != nil {
			return err
		}
		ws, err := t.wait(tid)
		if err != nil {
			return err
		}
		if sig := ws.StopSignal(); sig != unix.SIGTRAP && !isInterrupt(ws) {
			t.signals[tid] = sig
		}
		var regs unix.PtraceRegs
		if err := unix.PtraceGetRegs(tid, &regs); err != nil {
			return err
		}
		if done(regs) {
			return nil
		}
	}
	return fmt.Errorf("thread %d did not reach the expected instruction", tid)
}

func singleStep(tid int) error   { return unix.PtraceSingleStep(tid) }
func resumeThread(tid int) error { return unix.PtraceCont(tid, 0) }

// borrow lets do run other code on a thread, and then restores the registers and the signal mask.
// All signals except SIGTRAP are masked meanwhile; if SIGTRAP were masked, too, the kernel would
// reset the process's handler for it.
func (t *tracee) borrow(tid int, do func(regs unix.PtraceRegs) error) error {
	const sigtrapBit = 1 << (unix.SIGTRAP - 1)
	var mask, allButSigtrap uint64 = 0, ^uint64(sigtrapBit)
	if err := sigmask(ptraceGetSigmask, tid, &mask); err != nil {
		return fmt.Errorf("read the signal mask: %w", err)
	}
	if err := sigmask(ptraceSetSigmask, tid, &allButSigtrap); err != nil {
		return fmt.Errorf("set the signal mask: %w", err)
	}
	saved, err := t.save(tid)
	if err == nil {
		err = do(saved.regs)
		err = errors.Join(err, saved.restore(tid))
	}
	return errors.Join(err, sigmask(ptraceSetSigmask, tid, &mask))
}

const (
	ptraceGetSigmask = 0x420a
	ptraceSetSigmask = 0x420b
)

func sigmask(request, tid int, mask *uint64) error {
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(tid),
		unsafe.Sizeof(*mask), uintptr(unsafe.Pointer(mask)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// syscall makes a system call on a thread, through the syscall instruction at insn.
func (t *tracee) syscall(tid int, insn uint64, nr uint64, args ...uint64) (uint64, error) {
	var result uint64
	err := t.borrow(tid, func(regs unix.PtraceRegs) error {
		prepareSyscall(&regs, insn, nr, args)
		if err := unix.PtraceSetRegs(tid, &regs); err != nil {
			return err
		}
		return t.stepUntil(tid, singleStep, func(r unix.PtraceRegs) bool {
			result = resultOf(&r)
			return r.PC() == insn+uint64(len(syscallInsn))
		})
	})
	if err == nil && result > ^uint64(4095) {
		err = unix.Errno(-result)
	}
	return result, err
}

// call calls the function at fn with two arguments on a thread, using the given stack. The function
// returns to breakpoint, which stops the thread.
func (t *tracee) call(tid int, fn, stack, breakpoint, arg1, arg2 uint64) (uint64, error) {
	var result uint64
	err := t.borrow(tid, func(regs unix.PtraceRegs) error {
		if err := t.prepareCall(&regs, fn, stack, breakpoint, arg1, arg2); err != nil {
			return err
		}
		if err := unix.PtraceSetRegs(tid, &regs); err != nil {
			return err
		}
		return t.stepUntil(tid, resumeThread, func(r unix.PtraceRegs) bool {
			result = resultOf(&r)
			return r.PC() == breakpoint+breakpointAdvance
		})
	})
	return result, err
}

func (t *tracee) read(addr uint64, n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := t.mem.ReadAt(b, int64(addr))
	return b, err
}

func (t *tracee) write(addr uint64, b []byte) error {
	_, err := t.mem.WriteAt(b, int64(addr))
	return err
}
