package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/host/thread"
)

// podNamespaces are the namespaces that each pod has.
const podNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWNS |
	unix.CLONE_NEWIPC | unix.CLONE_NEWUTS

// selfExe is the running program, even if its file has been replaced.
const selfExe = "/proc/self/exe"

// Pod prepares the current namespaces for a node; see [sandbox.Build]. arg is the JSON description
// that the supervisor passes on the command line. The caller then runs the agent.
func Pod(arg string) error {
	var spec sandbox.Spec
	if err := json.Unmarshal([]byte(arg), &spec); err != nil {
		return fmt.Errorf("pod: %w", err)
	}
	if os.Getpid() != 1 {
		return errors.New("this internal command must run as process 1 of a node's namespaces; only " +
			"raftcheck starts it")
	}
	return sandbox.Build(spec, sandbox.MountProc)
}

// startPod starts a pod and connects it to the bridge.
func (s *supervisor) startPod(req request, files []*os.File) (*exec.Cmd, error) {
	spec, err := json.Marshal(req.Pod)
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{
		Path: selfExe, Args: append(req.Argv, string(spec)), Env: req.Env,
		Stdin: files[0], Stdout: files[1], Stderr: files[2],
		SysProcAttr: &syscall.SysProcAttr{Cloneflags: podNamespaces, Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the agent: %w", err)
	}
	s.mu.Lock()
	s.agentPIDs[req.Name] = cmd.Process.Pid
	s.mu.Unlock()
	return cmd, connectOrKill(cmd, req)
}

// connectOrKill connects a new process to the bridge, and kills the process if that fails.
func connectOrKill(cmd *exec.Cmd, req request) error {
	err := connect(cmd.Process.Pid, req)
	if err != nil {
		_ = cmd.Process.Kill()
		err = fmt.Errorf("connect %s to the bridge: %w", req.Name, err)
	}
	return err
}

// startDriver starts the client driver in its own network namespace and connects it to the bridge.
func (s *supervisor) startDriver(req request, files []*os.File) (*exec.Cmd, error) {
	path := selfExe
	if req.Program != "" {
		path = req.Program
	}
	cmd := &exec.Cmd{
		Path: path, Args: req.Argv, Env: req.Env,
		Stdin: files[0], Stdout: files[1], Stderr: files[2],
		SysProcAttr: &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET, Setsid: true},
	}
	err := thread.Discard(func() error {
		if err := sandbox.DropPrivileges(); err != nil {
			return err
		}
		return cmd.Start()
	})
	if err != nil {
		return nil, fmt.Errorf("start the client driver: %w", err)
	}
	return cmd, connectOrKill(cmd, req)
}

// startNode starts a node in the namespaces of its pod. The node is a child of the supervisor and
// not of the agent, so that the supervisor receives its exit code.
func (s *supervisor) startNode(req request, stdout, stderr *os.File) (*exec.Cmd, error) {
	s.mu.Lock()
	agentPID := s.agentPIDs[req.Name]
	s.mu.Unlock()
	if agentPID == 0 {
		return nil, fmt.Errorf("start node %s: it has no agent", req.Name)
	}
	cmd := &exec.Cmd{
		Args: req.Argv, Env: req.Env, Stdout: stdout, Stderr: stderr,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Ptrace: req.StartStopped},
	}
	err := thread.Discard(func() error {
		closeGroup, err := enterGroups(req, cmd.SysProcAttr)
		if err != nil {
			return err
		}
		defer closeGroup()
		if err := thread.Enter(agentPID, "ipc", "uts", "net", "pid", "mnt"); err != nil {
			return err
		}
		if cmd.Path, cmd.Dir, err = req.Enter(req.Data); err != nil {
			return err
		}
		if err := sandbox.DropPrivileges(); err != nil {
			return err
		}
		if err := cmd.Start(); err != nil || !req.StartStopped {
			return err
		}
		if err := process.LeaveStopped(cmd.Process.Pid); err != nil {
			return errors.Join(err, cmd.Process.Kill(), cmd.Wait())
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("start node %s: %w", req.Name, err)
	}
	return cmd, nil
}

// enterGroups moves this thread into control groups, which the process that it starts inherits
// (version 1), or sets attr so that the process starts in its group (version 2).
func enterGroups(req request, attr *syscall.SysProcAttr) (closeGroup func(), err error) {
	closeGroup = func() {}
	for _, tasks := range req.Tasks {
		if err := os.WriteFile(tasks, []byte("0"), 0); err != nil { // "0" means this thread
			return closeGroup, fmt.Errorf("enter a control group: %w", err)
		}
	}
	if req.Group != "" {
		fd, err := unix.Open(req.Group, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return closeGroup, fmt.Errorf("open control group %s: %w", req.Group, err)
		}
		attr.UseCgroupFD, attr.CgroupFD = true, fd
		closeGroup = func() { _ = unix.Close(fd) }
	}
	return closeGroup, nil
}
