package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/host/thread"
)

// podNamespaces are the namespaces that each pod has.
const podNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWNS |
	unix.CLONE_NEWIPC | unix.CLONE_NEWUTS

// self is the running program, even if its file has been replaced.
const self = "/proc/self/exe"

// startPod starts a pod and connects it to the bridge.
func (f *fabric) startPod(req request, files []*os.File) (*exec.Cmd, error) {
	spec, err := json.Marshal(req.Pod)
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{
		Path: self, Args: append(req.Argv, string(spec)), Env: req.Env,
		Stdin: files[0], Stdout: files[1], Stderr: files[2],
		SysProcAttr: &syscall.SysProcAttr{Cloneflags: podNamespaces, Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the agent: %w", err)
	}
	f.mu.Lock()
	f.pods[req.Name] = cmd.Process.Pid
	f.mu.Unlock()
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
func (f *fabric) startDriver(req request, files []*os.File) (*exec.Cmd, error) {
	path := self
	if req.Program != "" {
		path = req.Program
	}
	cmd := &exec.Cmd{
		Path: path, Args: req.Argv, Env: req.Env,
		Stdin: files[0], Stdout: files[1], Stderr: files[2],
		SysProcAttr: &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET, Setsid: true},
	}
	err := thread.Discard(func() error {
		if err := dropPrivileges(); err != nil {
			return err
		}
		return cmd.Start()
	})
	if err != nil {
		return nil, fmt.Errorf("start the client driver: %w", err)
	}
	return cmd, connectOrKill(cmd, req)
}

// startNode starts a node in the namespaces of its pod. The node is a child of the fabric and not
// of the agent, so that the fabric receives its exit code.
func (f *fabric) startNode(req request, out, errs *os.File) (*exec.Cmd, error) {
	f.mu.Lock()
	agent := f.pods[req.Name]
	f.mu.Unlock()
	if agent == 0 {
		return nil, fmt.Errorf("start node %s: it has no agent", req.Name)
	}
	cmd := &exec.Cmd{
		Path: req.Program, Args: req.Argv, Env: req.Env, Dir: "/", Stdout: out, Stderr: errs,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Ptrace: req.Held},
	}
	err := thread.Discard(func() error {
		close, err := enterGroups(req, cmd.SysProcAttr)
		if err != nil {
			return err
		}
		defer close()
		if err := enterPod(agent); err != nil {
			return err
		}
		if err := mountData(req.DataDir, req.Data); err != nil {
			return err
		}
		if err := dropPrivileges(); err != nil {
			return err
		}
		if err := cmd.Start(); err != nil || !req.Held {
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
func enterGroups(req request, attr *syscall.SysProcAttr) (closeAll func(), err error) {
	closeAll = func() {}
	for _, tasks := range req.Tasks {
		if err := os.WriteFile(tasks, []byte("0"), 0); err != nil {
			return closeAll, fmt.Errorf("enter a control group: %w", err)
		}
	}
	if req.Group != "" {
		fd, err := unix.Open(req.Group, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return closeAll, fmt.Errorf("open control group %s: %w", req.Group, err)
		}
		attr.UseCgroupFD, attr.CgroupFD = true, fd
		closeAll = func() { _ = unix.Close(fd) }
	}
	return closeAll, nil
}

// enterPod moves this thread into the namespaces of a pod. The mount namespace is a copy, so that
// mounts for one process disappear with it.
func enterPod(agent int) error {
	if err := thread.Enter(agent, "ipc", "uts", "net", "pid", "mnt"); err != nil {
		return err
	}
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("copy the mount namespace: %w", err)
	}
	return nil
}

// mountData mounts the data for the process that this thread starts, and hides the rest of the
// disk.
func mountData(dir, data string) error {
	if dir != "" {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("create the data directory: %w", err)
		}
		if err := bind(data, dir); err != nil {
			return err
		}
	}
	for _, at := range []string{podDisk, podFaultFS} {
		err := unix.Unmount(at, unix.MNT_DETACH)
		if err != nil && (at == podDisk || err != unix.EINVAL && err != unix.ENOENT) {
			return fmt.Errorf("unmount %s: %w", at, err)
		}
	}
	err := unix.Mount("", "/", "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, "")
	if err != nil {
		return fmt.Errorf("make the root read-only: %w", err)
	}
	return nil
}

// dropPrivileges permanently removes all privileges from the program that this thread executes
// next. The thread itself keeps its privileges.
func dropPrivileges() error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("disable new privileges: %w", err)
	}
	for c := uintptr(0); c <= unix.CAP_LAST_CAP; c++ {
		err := unix.Prctl(unix.PR_CAPBSET_DROP, c, 0, 0, 0)
		if err != nil && err != unix.EINVAL { // the kernel may not know all capabilities
			return fmt.Errorf("drop capability %d: %w", c, err)
		}
	}
	return nil
}
