package sandbox

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// runNamespaces are the namespaces that each run has.
const runNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET |
	unix.CLONE_NEWIPC | unix.CLONE_NEWUTS

// Attributes put the first process of a run into new namespaces. Without root, a user namespace is
// created first, in which the process is root. The process is killed when the thread that started
// it ends.
func Attributes() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Cloneflags: runNamespaces, Setsid: true,
		Pdeathsig: syscall.SIGKILL}
	if uid := os.Geteuid(); uid != 0 {
		attr.Cloneflags |= unix.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: uid, Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return attr
}

// Isolate gives a process that was started with [Attributes] its own mounts and its own /proc.
func Isolate() error {
	if os.Getpid() != 1 {
		return errors.New(
			"this internal command must run as process 1 of its own namespaces; only raftcheck starts it")
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make all mounts private: %w", err)
	}
	return MountProc("/proc")
}

// Advice returns a hint for a user who cannot create namespaces. It names the sysctl that
// forbids them, if it finds one.
func Advice() string {
	if os.Geteuid() == 0 {
		return "this may be a container without the required privileges; add the options from " +
			"docs/reference/RUNTIMES.md, use Docker, or run raftcheck outside a container"
	}
	for _, s := range []struct{ path, forbids, allows string }{
		{"kernel/apparmor_restrict_unprivileged_userns", "1", "0"},
		{"kernel/unprivileged_userns_clone", "0", "1"},
		{"user/max_user_namespaces", "0", "10000"},
	} {
		value, err := os.ReadFile("/proc/sys/" + s.path)
		if err == nil && strings.TrimSpace(string(value)) == s.forbids {
			return "run it as root, or allow user namespaces: sysctl " +
				strings.ReplaceAll(s.path, "/", ".") + "=" + s.allows
		}
	}
	return "run it as root; unprivileged user namespaces seem to be disabled here"
}
