package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Enter prepares this thread, which is in the namespaces of a sandbox, to start the process. It
// returns the file to execute, and its working directory. data is [Data] or [FaultFS].
//
// The thread gets a copy of the mount namespace, so that the mounts disappear with the process.
func (p Process) Enter(data string) (program, workDir string, err error) {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return "", "", fmt.Errorf("copy the mount namespace: %w", err)
	}
	if err := errors.Join(protectKernel(), p.mountFiles()); err != nil {
		return "", "", err
	}
	workDir = cmp.Or(p.WorkDir, "/")
	if err := mountData(p.DataDir, data, workDir); err != nil {
		return "", "", err
	}
	return p.LookPath(), workDir, nil
}

// LookPath resolves the program in the PATH of the process, among the files that this thread sees.
func (p Process) LookPath() string {
	for _, variable := range p.Env {
		if dirs, ok := strings.CutPrefix(variable, "PATH="); ok && !strings.Contains(p.Program, "/") {
			for _, dir := range filepath.SplitList(dirs) {
				if path, err := exec.LookPath(dir + "/" + p.Program); err == nil {
					return path
				}
			}
		}
	}
	return p.Program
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
	for _, mountPoint := range []string{diskDir, FaultFS} {
		err := unix.Unmount(mountPoint, unix.MNT_DETACH)
		// FaultFS is mounted only if the disk supports faults.
		isUnused := mountPoint == FaultFS && (err == unix.EINVAL || err == unix.ENOENT)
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

// DropPrivileges permanently removes all privileges from the program that this thread executes
// next. The thread itself keeps its privileges.
func DropPrivileges() error {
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
