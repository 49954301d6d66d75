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

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// boot handles [wire.OpBoot]: it skews the clocks of a starting process before its first
// instruction. If args.Held is set, the process is already stopped there. Otherwise boot traces it
// from when the container runtime creates it in the node's namespace until it executes the node's
// program.
func (c *clocks) boot(ctx context.Context, args wire.BootArgs) (any, error) {
	if err := checkSkew(args.SkewArgs); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, procfs.StartTimeout)
	defer cancel()
	c.replaceBoot(cancel)
	process, err := c.firstProcess(ctx, args.Held)
	if err != nil {
		return nil, err
	}
	result := wire.Clocks{PID: process.PID}
	toProgram := func(t *tracee) error { return t.runUntilProgram(ctx) }
	if args.Held { // the signal takes effect when the process is released
		toProgram = func(*tracee) error { return unix.Kill(process.PID, unix.SIGCONT) }
	}
	result.Held, err = withTracee(ctx, process.PID, false, toProgram, func(t *tracee) error {
		return c.skewAtStart(t, process, args.SkewArgs, &result)
	})
	if args.Held && err != nil { // do not leave it stopped
		err = errors.Join(err, unix.Kill(process.PID, unix.SIGCONT))
	}
	if err != nil {
		return nil, fmt.Errorf("clocks of process %d, which was just started: %w", process.PID, err)
	}
	return wire.ClocksResult{Processes: []wire.Clocks{result}}, nil
}

// replaceBoot cancels the previous boot if it is still waiting for a process, and stores cancel for
// the next call.
func (c *clocks) replaceBoot(cancel context.CancelFunc) {
	c.bootMu.Lock()
	defer c.bootMu.Unlock()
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
	t *tracee, process procfs.Stat, args wire.SkewArgs, result *wire.Clocks,
) error {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	key := process.Key()
	if args.Monotonic != nil && !isGo(process.PID) { // it may start a Go program later
		c.setLastTried(key, programID(process.PID))
		c.follow(args)
		return nil
	}
	p, err := t.skew(nil, args, result)
	if err != nil {
		return err
	}
	result.Patched = true
	c.setPatch(key, p)
	c.follow(args)
	return nil
}

// runUntilProgram resumes the process until it executes a program other than the launcher, and
// stops it there.
func (t *tracee) runUntilProgram(ctx context.Context) error {
	for {
		for _, tid := range t.threads {
			err := unix.PtraceSetOptions(tid, unix.PTRACE_O_TRACEEXEC|unix.PTRACE_O_TRACECLONE)
			if err == nil {
				err = unix.PtraceCont(tid, int(t.signals[tid]))
			}
			if err != nil && !procfs.Gone(err) {
				return err
			}
			delete(t.signals, tid)
		}
		t.threads = nil
		if err := t.waitForExec(ctx); err != nil {
			return err
		}
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", t.pid))
		if err != nil {
			return err
		}
		if program, _, _ := bytes.Cut(line, []byte{0}); !bytes.HasSuffix(program,
			[]byte(launcher.EntryFile)) {
			return nil
		}
	}
}

// waitForExec waits until the process has called exec, and holds it before the first instruction of
// the new program.
func (t *tracee) waitForExec(ctx context.Context) error {
	const noThread = 0x20000000 // __WNOTHREAD: only processes that this thread traces
	for {
		var ws unix.WaitStatus
		tid, err := unix.Wait4(-1, &ws, unix.WALL|unix.WNOHANG|noThread, nil)
		switch {
		case errors.Is(err, unix.ECHILD), err == nil && tid == t.pid && !ws.Stopped():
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
			return t.finishExec()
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
func (t *tracee) finishExec() error {
	t.deadline = time.Now().Add(stopTimeout)
	err := unix.PtraceInterrupt(t.pid)
	if err == nil {
		err = unix.PtraceCont(t.pid, 0)
	}
	for err == nil {
		var ws unix.WaitStatus
		if ws, err = t.wait(t.pid); err == nil && isInterrupt(ws) {
			t.threads = []int{t.pid}
			return nil
		}
		if err == nil {
			err = unix.PtraceCont(t.pid, int(ws.StopSignal()))
		}
	}
	return err
}
