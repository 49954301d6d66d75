package local

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/host/thread"
)

// podNamespaces are the namespaces that each pod has.
const podNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWNS |
	unix.CLONE_NEWIPC | unix.CLONE_NEWUTS

// selfExe is the running program, even if its file has been replaced.
const selfExe = "/proc/self/exe"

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
		Path: req.Program, Args: req.Argv, Env: req.Env, Dir: cmp.Or(req.WorkDir, "/"),
		Stdout: stdout, Stderr: stderr,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Ptrace: req.StartStopped},
	}
	err := thread.Discard(func() error {
		closeGroup, err := enterGroups(req, cmd.SysProcAttr)
		if err != nil {
			return err
		}
		defer closeGroup()
		if err := enterPod(agentPID); err != nil {
			return err
		}
		if err := mountFiles(req.Files); err != nil {
			return err
		}
		if err := mountData(req.DataDir, req.Data, cmd.Dir); err != nil {
			return err
		}
		if err := dropPrivileges(); err != nil {
			return err
		}
		cmd.Path = lookPath(cmd)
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

// lookPath resolves the program of cmd in the PATH of cmd, among the files that this thread sees.
func lookPath(cmd *exec.Cmd) string {
	for _, variable := range cmd.Environ() {
		if dirs, ok := strings.CutPrefix(variable, "PATH="); ok && !strings.Contains(cmd.Path, "/") {
			for _, dir := range filepath.SplitList(dirs) {
				if path, err := exec.LookPath(dir + "/" + cmd.Path); err == nil {
					return path
				}
			}
		}
	}
	return cmd.Path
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

// enterPod moves this thread into the namespaces of a pod. The mount namespace is a copy, so that
// mounts for one process disappear with it.
func enterPod(agentPID int) error {
	if err := thread.Enter(agentPID, "ipc", "uts", "net", "pid", "mnt"); err != nil {
		return err
	}
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("copy the mount namespace: %w", err)
	}
	return nil
}

// mountData prepares the mounts of the process that this thread starts next. It mounts the
// directory data at dir, unless dir is empty, creates workDir, hides the rest of the disk, and
// makes the root read-only.
func mountData(dir, data, workDir string) error {
	if dir != "" {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("create the data directory: %w", err)
		}
		if err := bind(data, dir); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(workDir, 0o755); err != nil {
		return fmt.Errorf("create the working directory: %w", err)
	}
	for _, mountPoint := range []string{podDisk, podFaultFS} {
		err := unix.Unmount(mountPoint, unix.MNT_DETACH)
		// podFaultFS is mounted only if the disk supports faults.
		isUnused := mountPoint == podFaultFS && (err == unix.EINVAL || err == unix.ENOENT)
		if err != nil && !isUnused {
			return fmt.Errorf("unmount %s: %w", mountPoint, err)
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
