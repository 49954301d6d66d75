package children

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// checkKernel returns an error unless [exitStatus] works.
func checkKernel() error {
	var name unix.Utsname
	var major, minor int
	_ = unix.Uname(&name) // an unknown version counts as too old
	_, _ = fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &major, &minor)
	if major < 6 || major == 6 && minor < 15 {
		return errors.New("the kernel is older than Linux 6.15")
	}
	pidfd, err := unix.PidfdOpen(os.Getpid(), 0)
	if err == nil {
		err = errors.Join(unix.IoctlPidfdInfo(pidfd, &unix.PidfdInfo{}), unix.Close(pidfd))
	}
	if err != nil {
		return fmt.Errorf("use a pidfd: %w", err)
	}
	return nil
}

// exitStatus returns how a process has ended, or false if that is not known yet.
func exitStatus(pid, pidfd int) (unix.WaitStatus, bool) {
	if n, _ := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, 0); n <= 0 {
		return 0, false
	}
	info := unix.PidfdInfo{Mask: unix.PIDFD_INFO_EXIT}
	if unix.IoctlPidfdInfo(pidfd, &info) == nil && info.Mask&unix.PIDFD_INFO_EXIT != 0 {
		return unix.WaitStatus(info.Exit_code), true
	}
	// The process is a zombie, and its parent may never reap it. Read the status from /proc.
	const exitCode = 49 // field 52 of proc(5), counted from the end of the name
	stat, _ := procfs.ReadFile(procDir(pid) + "/stat")
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) <= exitCode {
		return 0, false
	}
	status, _ := strconv.Atoi(fields[exitCode])
	return unix.WaitStatus(status), status != 0 // /proc also shows 0 if access is denied
}

func procDir(pid int) string { return "/proc/" + strconv.Itoa(pid) }

// ignoreGone returns err, unless it means that a process has ended. Some kernels return EINVAL for
// the pidfd of a process that is being reaped.
func ignoreGone(err error) error {
	if procfs.Gone(err) || errors.Is(err, unix.EINVAL) {
		return nil
	}
	return err
}
