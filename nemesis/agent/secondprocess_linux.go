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

	"github.com/raftcheck/raftcheck/internal/host/thread"
	"github.com/raftcheck/raftcheck/internal/observe/antithesis"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/text/tail"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// second starts the node's program once more beside the node, as operators sometimes do by mistake:
// with the same arguments, environment, files and addresses.
type second struct {
	processes *processes
	wanted    atomic.Bool // true from before the process starts until it is stopped

	mu    sync.Mutex // guards the fields below
	cmd   *exec.Cmd  // nil if there is none
	ended chan struct{}
	said  *tail.Buffer
}

// family returns no ability: a program can be started wherever its processes can be signalled.
func (s *second) family() op.Family {
	return op.Family{Ops: map[string]op.Handler{wire.OpSecond: op.Takes(s.set)}, Close: s.close}
}

func (s *second) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop()
	return nil
}

// set starts the second process, or ends it, and returns whether the process still runs, and the
// end of its output.
func (s *second) set(_ context.Context, args wire.SecondArgs) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.wanted.Store(s.cmd != nil) }()
	if args.Run && s.cmd == nil {
		s.wanted.Store(true)
		if err := s.start(); err != nil {
			return nil, err
		}
	}
	var res wire.SecondResult
	if s.cmd != nil {
		select {
		case <-s.ended:
		default:
			res.Runs = true
		}
		res.Said = s.said.String()
	}
	if !args.Run {
		s.stop()
	}
	return res, nil
}

func (s *second) stop() {
	if s.cmd == nil {
		return
	}
	_ = unix.Kill(-s.cmd.Process.Pid, unix.SIGKILL) // an error means that its group has ended
	<-s.ended
	s.cmd = nil
}

func (s *second) start() error {
	s.processes.Mu.Lock() // the node must not be killed meanwhile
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
	// Some SDKs truncate their file when they start, which would delete the node's assertions.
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
	s.said, s.ended = &tail.Buffer{Size: 500}, make(chan struct{})
	s.cmd = &exec.Cmd{Path: openFile(program), Args: args, Env: env, Dir: cwd, Stdin: in,
		Stdout: s.said, Stderr: s.said, WaitDelay: time.Second,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Chroot: openFile(root)}}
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
	go func() {
		_ = s.cmd.Wait() // its exit status does not matter
		close(s.ended)
	}()
	return nil
}

// openFile returns a path that leads to an open file, whatever the root directory is.
func openFile(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

// dropPrivileges removes all privileges from what this thread starts, except for the privilege to
// change its root directory.
func dropPrivileges() error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("disable new privileges: %w", err)
	}
	left := [2]unix.CapUserData{{Effective: 1 << unix.CAP_SYS_CHROOT,
		Permitted: 1 << unix.CAP_SYS_CHROOT}}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	if err := unix.Capset(&header, &left[0]); err != nil {
		return fmt.Errorf("drop privileges: %w", err)
	}
	return nil
}

// readStrings reads a file with strings that end with a zero byte.
func readStrings(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00"), nil
}
