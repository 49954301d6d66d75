//go:build linux && amd64

package tracer

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

// signalFile is a signalfd. A real one would show the tracer its own signals when it polls for the
// program.
type signalFile struct {
	*pair
	owner *process
	mask  signalSet
}

// signalWait holds the arguments of rt_sigtimedwait, with the fields of a siginfo_t that are the
// same in each simulation.
type signalWait struct {
	mask    signalSet
	timeout unix.Timespec
	info    struct {
		number, errno, code, _ int32
		pid, uid               uint32
		value                  uint64 // for SIGCHLD, it begins with the child's status
		_                      [96]byte
	}
}

func (t *thread) setSignalFile() result {
	f, exists := t.emulated(t.intArg(0)).(*signalFile)
	if !exists && t.intArg(0) != -1 {
		return passed // the kernel refuses it
	}
	res, mask := result(t.intArg(0)), tracee.Load[signalSet](&t.Thread, t.args[1])
	if !exists {
		var flags uint64
		if t.number == unix.SYS_SIGNALFD4 {
			flags = t.args[3]
		}
		f, res = &signalFile{owner: t.process}, made
		if f.pair = t.createPair(flags, f); f.pair == nil {
			return res
		}
		t.signalFiles = append(t.signalFiles, f)
	}
	f.mask = mask
	f.notice()
	return res
}

// notice makes the file readable if one of its signals is pending.
func (f *signalFile) notice() {
	if slices.ContainsFunc(f.owner.members, f.hasSignalFor) {
		f.announce(1)
	}
}

func (f *signalFile) hasSignalFor(t *thread) bool {
	pending, _, _ := t.signals()
	return pending&f.mask != 0
}

// suppliesData implements [emulated].
func (*signalFile) suppliesData() bool { return true }

// onEvents implements [emulated].
func (f *signalFile) onEvents(events uint32) {
	if events&unix.EPOLLHUP != 0 {
		f.owner.signalFiles = slices.DeleteFunc(f.owner.signalFiles,
			func(o *signalFile) bool { return o == f })
		f.release()
	}
}

// checkOwner refuses a thread that has inherited the file, which would show it the wrong signals.
func (f *signalFile) checkOwner(t *thread) {
	if t.process != f.owner {
		t.unsupported("a signalfd of another process")
	}
}

// transfer serves a read or a write.
func (f *signalFile) transfer(t *thread, tr transfer) result {
	room := tr.size() / int(unsafe.Sizeof(unix.SignalfdSiginfo{}))
	if f.checkOwner(t); tr.isWrite || room == 0 {
		return failure(unix.EINVAL)
	}
	if f.withdraw(t.file(t.intArg(0)), 0); !f.hasSignalFor(t) {
		return t.awaitFile(unix.POLLIN, tr.flags)
	}
	defer f.notice()
	return result(t.scatter(tr, tracee.Bytes(t.takeSignals(f.mask, room))))
}

// takeSignals skips the thread's call, and has it take up to limit of its pending signals.
func (t *thread) takeSignals(mask signalSet, limit int) (taken []unix.SignalfdSiginfo) {
	t.makeInstead(tracee.NoCall)
	at, w := t.vdsoAt+vdso.ScratchOffset, signalWait{mask: mask}
	tracee.Store(&t.Thread, at, w)
	for len(taken) < limit && t.inject(t.lastCallSite(), unix.SYS_RT_SIGTIMEDWAIT, at,
		at+uint64(unsafe.Offsetof(w.info)), at+uint64(unsafe.Offsetof(w.timeout)), sigsetSize) > 0 {
		info := tracee.Load[signalWait](&t.Thread, at).info
		s := unix.SignalfdSiginfo{Signo: uint32(info.number), Errno: info.errno, Code: info.code,
			Pid: info.pid, Uid: info.uid}
		if unix.Signal(info.number) == unix.SIGCHLD {
			s.Status = int32(info.value)
		} else {
			s.Int, s.Ptr = int32(info.value), info.value
		}
		taken = append(taken, s)
	}
	return taken
}
