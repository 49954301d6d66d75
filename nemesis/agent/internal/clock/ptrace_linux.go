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

// held is a process whose threads are stopped by ptrace. It is traced by one thread of the agent;
// when that thread ends, for whatever reason, the kernel releases the process.
type held struct {
	pid     int
	threads []int
	signals map[int]unix.Signal // received while held; delivered on release
	mem     *os.File
	until   time.Time
}

// holdTimeout bounds the wait for the threads of a process to stop: the threads of a frozen process
// never do.
const holdTimeout = 2 * time.Second

// stepTimeout bounds the calls that are then made in the process. A thread must not be released in
// the middle of a step: the trap at the end of the step would kill the process. The timeout is long
// because a step always ends, however busy the machine is.
const stepTimeout = time.Minute

// hold stops all threads of a process, calls do, and lets the threads continue. With onlyOne it
// stops a single thread, which is enough to make a call in the process. before may be nil; it is
// called first, and may run the process to another program.
func hold(
	ctx context.Context, pid int, onlyOne bool, before, do func(*held) error,
) (time.Duration, error) {
	begin := time.Now()
	// The kernel releases whatever the thread still traces when it ends.
	err := thread.Discard(func() error { return holdHere(ctx, pid, onlyOne, before, do) })
	return time.Since(begin), err
}

func holdHere(
	ctx context.Context, pid int, onlyOne bool, before, do func(*held) error,
) error {
	h := &held{pid: pid, signals: map[int]unix.Signal{}, until: time.Now().Add(holdTimeout)}
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(h.until) {
		h.until = deadline
	}
	defer h.release()
	if err := h.stopAll(onlyOne); err != nil {
		return err
	}
	if before != nil {
		if err := before(h); err != nil {
			return err
		}
	}
	h.until = time.Now().Add(stepTimeout)
	// Open the memory only now: after an exec, a file opened earlier would show the old program.
	var err error
	if h.mem, err = os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0); err != nil {
		return err
	}
	defer func() { _ = h.mem.Close() }()
	return do(h)
}

// errNotStopping is returned for a process that cannot be held, because it cannot run either.
var errNotStopping = errors.New("its threads do not stop; is the process frozen?")

// stopAll stops threads until none is running: running threads may start new threads meanwhile.
func (h *held) stopAll(onlyOne bool) error {
	seen := map[int]bool{}
	for {
		dir, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", h.pid))
		if err != nil {
			return err
		}
		var fresh []int
		for _, d := range dir {
			tid, err := strconv.Atoi(d.Name())
			if err != nil || seen[tid] || onlyOne && len(fresh) > 0 {
				continue
			}
			seen[tid] = true
			fresh = append(fresh, tid)
		}
		if err := h.stop(fresh); err != nil {
			return err
		}
		if len(fresh) == 0 && len(h.threads) == 0 {
			return fmt.Errorf("process %d: %w", h.pid, unix.ESRCH)
		}
		if len(fresh) == 0 || onlyOne && len(h.threads) > 0 {
			return nil
		}
	}
}

// stop interrupts all the threads and then waits for each. It ignores threads that have ended.
func (h *held) stop(tids []int) error {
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
		if err := h.await(tid); err != nil && !procfs.Gone(err) {
			return fmt.Errorf("hold thread %d: %w", tid, err)
		}
	}
	return nil
}

// await waits until an interrupted thread has stopped.
func (h *held) await(tid int) error {
	for {
		ws, err := h.wait(tid)
		if err != nil {
			return err
		}
		if isInterrupt(ws) {
			h.threads = append(h.threads, tid)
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
func (h *held) wait(tid int) (unix.WaitStatus, error) {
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
		if time.Now().After(h.until) {
			return 0, errNotStopping
		}
		if spin > 100 {
			procfs.SleepBriefly(20 * time.Microsecond)
		}
	}
}

// release lets all threads continue, and delivers the signals received while they were held.
func (h *held) release() {
	for _, tid := range h.threads {
		_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(tid), 0,
			uintptr(h.signals[tid]), 0, 0)
	}
}

// stepUntil calls step, which runs one instruction or continues to the next trap, until the
// function there returns true for the thread's registers. It holds back signals.
func (h *held) stepUntil(tid int, step func(tid int) error,
	there func(unix.PtraceRegs) bool) error {
	const maxSteps = 10_000
	for range maxSteps {
		if err := step(tid); err != nil {
			return err
		}
		ws, err := h.wait(tid)
		if err != nil {
			return err
		}
		if sig := ws.StopSignal(); sig != unix.SIGTRAP && !isInterrupt(ws) {
			h.signals[tid] = sig
		}
		var regs unix.PtraceRegs
		if err := unix.PtraceGetRegs(tid, &regs); err != nil {
			return err
		}
		if there(regs) {
			return nil
		}
	}
	return fmt.Errorf("thread %d did not reach the expected instruction", tid)
}

func single(tid int) error { return unix.PtraceSingleStep(tid) }
func run(tid int) error    { return unix.PtraceCont(tid, 0) }

// borrow lets do run other code on a thread, and then restores the registers and the signal mask.
// All signals except SIGTRAP are masked meanwhile; if SIGTRAP were masked, too, the kernel would
// reset the process's handler for it.
func (h *held) borrow(tid int, do func(regs unix.PtraceRegs) error) error {
	const trap = 1 << (unix.SIGTRAP - 1)
	var mask, most uint64 = 0, ^uint64(trap)
	if err := sigmask(ptraceGetSigmask, tid, &mask); err != nil {
		return fmt.Errorf("read the signal mask: %w", err)
	}
	if err := sigmask(ptraceSetSigmask, tid, &most); err != nil {
		return fmt.Errorf("set the signal mask: %w", err)
	}
	saved, err := h.save(tid)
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
func (h *held) syscall(tid int, insn uint64, nr uint64, args ...uint64) (uint64, error) {
	var result uint64
	err := h.borrow(tid, func(regs unix.PtraceRegs) error {
		prepareSyscall(&regs, insn, nr, args)
		if err := unix.PtraceSetRegs(tid, &regs); err != nil {
			return err
		}
		return h.stepUntil(tid, single, func(r unix.PtraceRegs) bool {
			result = resultOf(&r)
			return r.PC() == insn+uint64(len(syscallInsn))
		})
	})
	if err == nil && result > ^uint64(4095) {
		err = unix.Errno(-result)
	}
	return result, err
}

// call calls a function with two arguments on a thread, using the given stack. The function returns
// to the address trap, which stops the thread.
func (h *held) call(tid int, fn, stack, trap, arg1, arg2 uint64) (uint64, error) {
	var result uint64
	err := h.borrow(tid, func(regs unix.PtraceRegs) error {
		if err := h.prepareCall(&regs, fn, stack, trap, arg1, arg2); err != nil {
			return err
		}
		if err := unix.PtraceSetRegs(tid, &regs); err != nil {
			return err
		}
		return h.stepUntil(tid, run, func(r unix.PtraceRegs) bool {
			result = resultOf(&r)
			return r.PC() == trap+trapAdvance
		})
	})
	return result, err
}

func (h *held) read(addr uint64, n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := h.mem.ReadAt(b, int64(addr))
	return b, err
}

func (h *held) write(addr uint64, b []byte) error {
	_, err := h.mem.WriteAt(b, int64(addr))
	return err
}
