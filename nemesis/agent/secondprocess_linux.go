package agent

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/host/thread"
	"github.com/raftcheck/raftcheck/internal/text/tail"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// secondProcess starts a second instance of the node's program while the node runs, as operators
// sometimes do by accident. It has the same arguments, environment, files and addresses.
type secondProcess struct {
	processes *processes
	active    atomic.Bool // true from before the process starts until it is stopped
	afterStop func()      // may be nil

	mu     sync.Mutex   // guards the fields below
	cmd    *exec.Cmd    // nil if no second process is started
	output *tail.Buffer // the end of cmd's stdout and stderr
}

// family returns the op. It declares no capability, because it works wherever the node's processes
// can be signalled.
func (s *secondProcess) family() op.Family {
	return op.Family{Ops: map[string]op.Handler{wire.OpSecond: op.WithArgs(s.set)}, Close: s.close}
}

func (s *secondProcess) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop()
	return nil
}

// set handles [wire.OpSecond]: it starts or kills the second process. The result tells whether the
// process was still running, and has the end of its output.
func (s *secondProcess) set(ctx context.Context, args wire.SecondArgs) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.active.Store(s.cmd != nil) }()
	if args.Run && s.cmd == nil {
		s.active.Store(true)
		if err := s.start(ctx); err != nil {
			return nil, err
		}
	}
	var res wire.SecondResult
	if s.cmd == nil {
		return res, nil
	}
	st, err := procfs.ReadProcess(fmt.Sprintf("/proc/%d", s.cmd.Process.Pid))
	res.Runs = err == nil && !st.Dead()
	if !args.Run {
		s.stop()
		if s.afterStop != nil {
			s.afterStop()
		}
	}
	res.Said = s.output.String()
	return res, nil
}

// stop kills the second process, and waits for it and its output. No other code may wait for the
// process while it lives: a parent that waits also receives the stops of a traced child, which the
// code that skews its clocks would then miss.
func (s *secondProcess) stop() {
	if s.cmd == nil {
		return
	}
	s.processes.Mu.Lock()
	defer s.processes.Mu.Unlock()
	_ = unix.Kill(-s.cmd.Process.Pid, unix.SIGKILL) // an error means that its group has ended
	_ = s.cmd.Wait()                                // its exit status does not matter
	s.cmd = nil
}

func (s *secondProcess) start(ctx context.Context) error {
	if err := s.processes.Lock(ctx); err != nil { // the node must not be killed meanwhile
		return err
	}
	defer s.processes.Mu.Unlock()
	all, err := s.processes.Living()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return wire.Errorf(wire.Unable, "the node is not running")
	}
	dir := fmt.Sprintf("/proc/%d/", all[0].PID)
	args, err := readStrings(dir + "cmdline")
	if err != nil {
		return err
	}
	env, err := readStrings(dir + "environ")
	if err != nil {
		return err
	}
	// Some Antithesis SDKs truncate their output file at startup, which would delete the node's
	// assertions. So the second process gets a file of its own.
	env = append(env, antithesis.OutputVariable+"="+path.Join(coverage.Dir, "second-process.jsonl"))
	cwd, err := os.Readlink(dir + "cwd")
	if err != nil {
		return err
	}
	program, err := os.Open(dir + "exe") // without privileges this may be forbidden
	if err != nil {
		return err
	}
	defer program.Close()
	root, err := os.Open(dir + "root")
	if err != nil {
		return err
	}
	defer root.Close()
	in, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	defer in.Close()
	s.output = &tail.Buffer{MaxBytes: 500}
	s.cmd = &exec.Cmd{Path: procFDPath(program), Args: args, Env: env, Dir: cwd, Stdin: in,
		Stdout: s.output, Stderr: s.output, WaitDelay: time.Second,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Chroot: procFDPath(root)}}
	err = thread.Discard(func() error {
		if err := dropPrivileges(); err != nil {
			return err
		}
		return s.cmd.Start()
	})
	if err != nil {
		s.cmd = nil
		return wire.Errorf(wire.Unable, "start the node's program again: %v", err)
	}
	return nil
}

// procFDPath returns a path that leads to an open file, whatever the root directory is.
func procFDPath(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

// dropPrivileges drops all capabilities except CAP_SYS_CHROOT, for this thread and the processes
// that it starts.
func dropPrivileges() error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("disable new privileges: %w", err)
	}
	kept := [2]unix.CapUserData{{Effective: 1 << unix.CAP_SYS_CHROOT,
		Permitted: 1 << unix.CAP_SYS_CHROOT}}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	if err := unix.Capset(&header, &kept[0]); err != nil {
		return fmt.Errorf("drop privileges: %w", err)
	}
	return nil
}

// readStrings reads a file of NUL-terminated strings, such as /proc/PID/cmdline.
func readStrings(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00"), nil
}
