//go:build amd64 || arm64

package clock

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// boot skews the clocks of a process that is being started, before its first instruction. Either
// the process is already stopped there (args.Held); or boot traces it from the moment it appears in
// the node's namespace, where the container runtime prepares it, until it executes the node's
// program.
func (c *clocks) boot(ctx context.Context, args wire.BootArgs) (any, error) {
	if err := checkSkew(args.SkewArgs); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, procfs.StartTimeout)
	defer cancel()
	c.replaceBoot(cancel)
	pr, err := c.firstProcess(ctx, args.Held)
	if err != nil {
		return nil, err
	}
	seen := wire.Clocks{PID: pr.PID}
	toProgram := func(h *held) error { return h.untilProgram(ctx) }
	if args.Held { // the signal takes effect when the process is released
		toProgram = func(*held) error { return unix.Kill(pr.PID, unix.SIGCONT) }
	}
	seen.Held, err = hold(ctx, pr.PID, false, toProgram, func(h *held) error {
		return c.skewAtStart(h, pr, args.SkewArgs, &seen)
	})
	if args.Held && err != nil { // do not leave it stopped
		err = errors.Join(err, unix.Kill(pr.PID, unix.SIGCONT))
	}
	if err != nil {
		return nil, fmt.Errorf("clocks of process %d, which was just started: %w", pr.PID, err)
	}
	return wire.ClocksResult{Processes: []wire.Clocks{seen}}, nil
}

// replaceBoot cancels the previous boot if it still waits for a process, and stores cancel to
// cancel the next boot.
func (c *clocks) replaceBoot(cancel context.CancelFunc) {
	c.waiting.Lock()
	defer c.waiting.Unlock()
	if c.cancelBoot != nil {
		c.cancelBoot()
	}
	c.cancelBoot = cancel
}

// firstProcess waits for the node's first process. If stopped is set, it also waits until the
// process has stopped.
func (c *clocks) firstProcess(ctx context.Context, stopped bool) (procfs.Stat, error) {
	for {
		alive, err := c.processes.Living()
		if err != nil {
			return procfs.Stat{}, err
		}
		// State t, a stop by ptrace, does not count: its parent may still be tracing it.
		if len(alive) > 0 && (!stopped || alive[0].State == "T") {
			return alive[0], nil
		}
		if !procfs.Sleep(ctx, 500*time.Microsecond) {
			return procfs.Stat{}, wire.Errorf(wire.Unverified, "no process was started: %v",
				context.Cause(ctx))
		}
	}
}

// skewAtStart skews the clocks of a process that has not run any instruction of its program.
func (c *clocks) skewAtStart(
	h *held, pr procfs.Stat, args wire.SkewArgs, seen *wire.Clocks,
) error {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	key := pr.Key()
	if args.Monotonic != nil && !isGo(pr.PID) { // it may start a Go program later
		c.skip(key, programOf(pr.PID))
		c.follow(args)
		return nil
	}
	p, err := h.skew(nil, args, seen)
	if err != nil {
		return err
	}
	seen.Patched = true
	c.setPatch(key, p)
	c.follow(args)
	return nil
}

// untilProgram runs a process until it executes the node's program, and holds it there.
func (h *held) untilProgram(ctx context.Context) error {
	for {
		for _, tid := range h.threads {
			err := unix.PtraceSetOptions(tid, unix.PTRACE_O_TRACEEXEC|unix.PTRACE_O_TRACECLONE)
			if err == nil {
				err = unix.PtraceCont(tid, int(h.signals[tid]))
			}
			if err != nil && !procfs.Gone(err) {
				return err
			}
			delete(h.signals, tid)
		}
		h.threads = nil
		if err := h.untilExec(ctx); err != nil {
			return err
		}
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", h.pid))
		if err != nil {
			return err
		}
		if program, _, _ := bytes.Cut(line, []byte{0}); !bytes.HasSuffix(program,
			[]byte(wire.GateFile)) {
			return nil
		}
	}
}

// untilExec waits until the process has called exec, and holds it before the first instruction of
// the new program.
func (h *held) untilExec(ctx context.Context) error {
	const noThread = 0x20000000 // __WNOTHREAD: only processes that this thread traces
	for {
		var ws unix.WaitStatus
		tid, err := unix.Wait4(-1, &ws, unix.WALL|unix.WNOHANG|noThread, nil)
		switch {
		case errors.Is(err, unix.ECHILD), err == nil && tid == h.pid && !ws.Stopped():
			return unix.ESRCH
		case err != nil && !errors.Is(err, unix.EINTR):
			return err
		case err != nil || tid == 0:
			if !procfs.Sleep(ctx, 50*time.Microsecond) {
				return context.Cause(ctx)
			}
			continue
		case !ws.Stopped():
			continue // a thread that ended
		}
		signal := 0
		switch int(ws) >> 16 { // the event, 0 for a signal
		case unix.PTRACE_EVENT_EXEC:
			return h.finishExec()
		case 0:
			signal = int(ws.StopSignal())
		}
		if err := unix.PtraceCont(tid, signal); err != nil && !procfs.Gone(err) {
			return err
		}
	}
}

// finishExec runs a process from inside execve, which still has to change its registers, to the
// first instruction of the new program.
func (h *held) finishExec() error {
	h.until = time.Now().Add(holdTimeout)
	err := unix.PtraceInterrupt(h.pid)
	if err == nil {
		err = unix.PtraceCont(h.pid, 0)
	}
	for err == nil {
		var ws unix.WaitStatus
		if ws, err = h.wait(h.pid); err == nil && isInterrupt(ws) {
			h.threads = []int{h.pid}
			return nil
		}
		if err == nil {
			err = unix.PtraceCont(h.pid, int(ws.StopSignal()))
		}
	}
	return err
}
