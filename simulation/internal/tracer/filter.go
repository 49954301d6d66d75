//go:build linux && amd64

package tracer

import (
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

// harmlessCalls never block, and give the same results in each simulation. They do not trap.
func harmlessCalls() []uint32 {
	return []uint32{
		// Memory.
		unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE,
		unix.SYS_BRK, unix.SYS_MSYNC, unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MUNLOCK,
		unix.SYS_MLOCKALL, unix.SYS_MUNLOCKALL, unix.SYS_MINCORE, unix.SYS_MEMFD_CREATE, unix.SYS_SHMGET,
		unix.SYS_SHMAT, unix.SYS_SHMDT, unix.SYS_SHMCTL,
		// The process itself.
		unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_RT_SIGPENDING,
		unix.SYS_SIGALTSTACK, unix.SYS_GETPID, unix.SYS_GETTID, unix.SYS_GETPPID, unix.SYS_SETPGID,
		unix.SYS_GETPGID, unix.SYS_GETPGRP, unix.SYS_SETSID, unix.SYS_GETSID, unix.SYS_ARCH_PRCTL,
		unix.SYS_PRCTL, unix.SYS_SET_ROBUST_LIST, unix.SYS_GETRLIMIT, unix.SYS_SETRLIMIT,
		unix.SYS_PRLIMIT64, unix.SYS_UMASK, unix.SYS_UNAME, unix.SYS_CLOCK_GETRES,
		unix.SYS_SCHED_GET_PRIORITY_MAX, unix.SYS_SCHED_GET_PRIORITY_MIN, unix.SYS_SCHED_GETPARAM,
		// Users.
		unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETRESUID,
		unix.SYS_GETRESGID, unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETREUID, unix.SYS_SETREGID,
		unix.SYS_SETRESUID, unix.SYS_SETRESGID, unix.SYS_SETFSUID, unix.SYS_SETFSGID, unix.SYS_SETGROUPS,
		unix.SYS_CAPGET, unix.SYS_CAPSET,
		// Descriptors.
		unix.SYS_CLOSE, unix.SYS_CLOSE_RANGE, unix.SYS_EPOLL_CREATE, unix.SYS_EPOLL_CREATE1,
		unix.SYS_EPOLL_CTL, unix.SYS_INOTIFY_ADD_WATCH, unix.SYS_INOTIFY_RM_WATCH,
		// Files.
		unix.SYS_LSEEK, unix.SYS_PREAD64, unix.SYS_PREADV, unix.SYS_PWRITE64, unix.SYS_PWRITEV,
		unix.SYS_TRUNCATE, unix.SYS_FTRUNCATE, unix.SYS_FALLOCATE, unix.SYS_FADVISE64, unix.SYS_READAHEAD,
		unix.SYS_SYNC_FILE_RANGE, unix.SYS_COPY_FILE_RANGE, unix.SYS_STATFS, unix.SYS_FSTATFS,
		unix.SYS_CHMOD, unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_CHOWN, unix.SYS_LCHOWN,
		unix.SYS_FCHOWN, unix.SYS_FCHOWNAT, unix.SYS_UTIME, unix.SYS_UTIMES, unix.SYS_UTIMENSAT,
		unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_LISTXATTR,
		unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR, unix.SYS_SETXATTR, unix.SYS_FSETXATTR,
		unix.SYS_LSETXATTR, unix.SYS_REMOVEXATTR, unix.SYS_LREMOVEXATTR, unix.SYS_FREMOVEXATTR,
		// Directories.
		unix.SYS_GETDENTS, unix.SYS_GETDENTS64, unix.SYS_GETCWD, unix.SYS_CHDIR, unix.SYS_FCHDIR,
		unix.SYS_MKDIR, unix.SYS_MKDIRAT, unix.SYS_RMDIR, unix.SYS_UNLINK, unix.SYS_UNLINKAT,
		unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_LINK, unix.SYS_LINKAT,
		unix.SYS_SYMLINK, unix.SYS_SYMLINKAT, unix.SYS_READLINK, unix.SYS_READLINKAT, unix.SYS_ACCESS,
		unix.SYS_FACCESSAT, unix.SYS_FACCESSAT2, unix.SYS_MKNOD, unix.SYS_MKNODAT,
	}
}

// absentCalls fail as on a kernel without them. Programs expect that, and then use older calls.
func absentCalls() []uint32 {
	return []uint32{unix.SYS_RSEQ, unix.SYS_CLONE3, unix.SYS_PIDFD_OPEN, unix.SYS_IO_URING_SETUP,
		unix.SYS_IO_SETUP, unix.SYS_MEMBARRIER, unix.SYS_STATX, unix.SYS_OPENAT2, unix.SYS_EPOLL_PWAIT2,
		unix.SYS_PREADV2, unix.SYS_PWRITEV2, unix.SYS_FCHMODAT2, unix.SYS_GET_MEMPOLICY,
		unix.SYS_SET_MEMPOLICY, unix.SYS_MBIND, unix.SYS_PERF_EVENT_OPEN, unix.SYS_SCHED_GETATTR,
		unix.SYS_PKEY_ALLOC, unix.SYS_KEYCTL, unix.SYS_ADD_KEY, unix.SYS_REQUEST_KEY}
}

// copyingCalls fail as for a file that does not support them. Programs then copy by themselves.
func copyingCalls() []uint32 { return []uint32{unix.SYS_SPLICE, unix.SYS_SENDFILE} }

// transferCalls block if their descriptor does. See [thread.trapTransfers].
func transferCalls() []uint32 {
	return []uint32{unix.SYS_READ, unix.SYS_WRITE, unix.SYS_READV, unix.SYS_WRITEV}
}

// filter is a seccomp program.
type filter []unix.SockFilter

// The offsets of what a filter can read. Of an argument it reads the lower half.
const numberOffset, archOffset, argsOffset = 0, 4, 16

func (f filter) load(offset uint32) filter {
	return append(f, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset})
}

// branch skips instructions: ifTrue of them if the loaded value compares to k, and else ifFalse.
func (f filter) branch(comparison uint16, k uint32, ifTrue, ifFalse uint8) filter {
	return append(f, unix.SockFilter{Code: unix.BPF_JMP | comparison, K: k, Jt: ifTrue, Jf: ifFalse})
}

func (f filter) decide(action uint32) filter {
	return append(f, unix.SockFilter{Code: unix.BPF_RET, K: action})
}

// decideFor takes an action for some calls.
func (f filter) decideFor(numbers []uint32, action uint32) filter {
	for _, number := range numbers {
		f = f.branch(unix.BPF_JEQ, number, 0, 1).decide(action)
	}
	return f
}

// allowWithin allows a call if an argument is from low to high, and else traps.
func (f filter) allowWithin(number, arg, low, high uint32) filter {
	return f.branch(unix.BPF_JEQ, number, 0, 5).load(argsOffset+8*arg).
		branch(unix.BPF_JGE, low, 0, 2).branch(unix.BPF_JGT, high, 1, 0).
		decide(unix.SECCOMP_RET_ALLOW).decide(unix.SECCOMP_RET_TRACE)
}

// ignoreOptions lets setsockopt succeed without effect for the options of a level from low to high.
// For any other call it leaves the call's number loaded.
func (f filter) ignoreOptions(level, low, high uint32) filter {
	return f.branch(unix.BPF_JEQ, unix.SYS_SETSOCKOPT, 0, 7).
		load(argsOffset+8).branch(unix.BPF_JEQ, level, 0, 4).
		load(argsOffset+16).branch(unix.BPF_JGE, low, 0, 2).branch(unix.BPF_JGT, high, 1, 0).
		decide(unix.SECCOMP_RET_ERRNO).load(numberOffset)
}

// baseFilter traps every call that it does not name, so no unknown call goes unnoticed.
func baseFilter() filter {
	f := filter{}.load(archOffset).branch(unix.BPF_JEQ, unix.AUDIT_ARCH_X86_64, 1, 0).
		decide(unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)).load(numberOffset)
	for _, number := range transferCalls() {
		f = f.allowWithin(number, 0, firstOwnFD, ^uint32(0))
	}
	f = f.allowWithin(unix.SYS_EPOLL_WAIT, 3, 0, 0).allowWithin(unix.SYS_EPOLL_PWAIT, 3, 0, 0).
		allowWithin(unix.SYS_FCNTL, 1, unix.F_GETFD, unix.F_GETFL)
	// Go sets these for each connection, and the network has no keepalive.
	f = f.ignoreOptions(unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, unix.TCP_KEEPCNT).
		ignoreOptions(unix.SOL_SOCKET, unix.SO_KEEPALIVE, unix.SO_KEEPALIVE)
	return f.decideFor(harmlessCalls(), unix.SECCOMP_RET_ALLOW).
		decideFor(absentCalls(), unix.SECCOMP_RET_ERRNO|uint32(unix.ENOSYS)).
		decideFor(copyingCalls(), unix.SECCOMP_RET_ERRNO|uint32(unix.EINVAL)).
		decide(unix.SECCOMP_RET_TRACE)
}

// firstOwnFD is the first descriptor after the standard streams.
const firstOwnFD = 3

// anyFD is a descriptor for [thread.trapTransfers] that stands for all. So do all higher numbers.
const anyFD = 63

// trapTransfers makes the reads and writes of a descriptor trap from now on, as those of the
// standard streams do. It is called after a call that has given the process a descriptor on which
// they could block, or whose data the tracer supplies. A filter cannot be removed, so it stays with
// the number.
func (t *thread) trapTransfers(fd int) {
	fd = min(fd, anyFD)
	if fd < firstOwnFD || t.trapped&(1<<fd|1<<anyFD) != 0 {
		return
	}
	t.trapped |= 1 << fd
	f := filter{}.load(numberOffset)
	for _, number := range transferCalls() {
		if fd == anyFD {
			f = f.decideFor([]uint32{number}, unix.SECCOMP_RET_TRACE)
		} else {
			f = f.branch(unix.BPF_JEQ, number, 0, 4).load(argsOffset).branch(unix.BPF_JEQ, uint32(fd), 0, 1).
				decide(unix.SECCOMP_RET_TRACE).decide(unix.SECCOMP_RET_ALLOW)
		}
	}
	t.addFilter(t.lastCallSite(), f.decide(unix.SECCOMP_RET_ALLOW))
}

// addFilter installs a filter in all threads of the process; see [thread.inject] for at.
func (t *thread) addFilter(at uint64, f filter) {
	const headerSize = 16 // of struct sock_fprog
	scratch := t.vdsoAt + vdso.ScratchOffset
	copy(t.shared.Scratch[:], tracee.Bytes([]uint64{uint64(len(f)), scratch + headerSize}))
	copy(t.shared.Scratch[headerSize:], tracee.Bytes(f))
	// Without SPEC_ALLOW, some kernels slow down a process that has a filter.
	t.mustInject(at, unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_TSYNC|unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, scratch)
}
