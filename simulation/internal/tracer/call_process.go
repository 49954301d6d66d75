//go:build linux && amd64

package tracer

import (
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

func (t *thread) processCall() (result, bool) {
	switch t.number {
	case unix.SYS_CLONE:
		return t.clone(t.args[0]), true
	case unix.SYS_FORK:
		return t.clone(0), true
	case unix.SYS_VFORK:
		return t.clone(unix.CLONE_VFORK), true
	case unix.SYS_EXECVE, unix.SYS_EXECVEAT:
		return t.execute(), true
	case unix.SYS_UNSHARE:
		return t.unshare(), true
	case unix.SYS_SET_TID_ADDRESS:
		t.clearTID = t.args[0]
		return passed, true
	case unix.SYS_EXIT:
		return t.exitThread(), true
	case unix.SYS_EXIT_GROUP:
		return passed, true
	case unix.SYS_WAIT4, unix.SYS_WAITID:
		return t.waitForChild(), true
	}
	return 0, false
}

func (t *thread) clone(flags uint64) result {
	if t.hasBlocked { // in vfork
		if t.isVforking {
			return blocked
		}
		return made
	}
	if flags&(unix.CLONE_UNTRACED|unix.CLONE_NEWUSER) != 0 {
		return t.unsupported("a clone with the flags %#x", flags)
	}
	// The child stops at once, and the kernel may report that first.
	t.Resume(unix.PTRACE_SYSCALL, 0)
	if _, status := tracee.Wait(t.ID); status.StopSignal() == syscallStop {
		return made // it has failed
	}
	id, _ := tracee.Wait(t.NewThread())
	p := t.process
	if flags&unix.CLONE_THREAD == 0 {
		p = t.newProcess(id)
		p.image, p.job, t.processes = t.image, t.job, append(t.processes, p)
	}
	child := p.addThread(id)
	child.mayHaveSignal = t.mayHaveSignal
	if flags&unix.CLONE_CHILD_CLEARTID != 0 {
		child.clearTID = t.args[3]
	}
	if p.isGo && p.monitor == nil && p == t.process { // the runtime starts it first
		p.monitor = child
	}
	child.makeRunnable()
	if flags&unix.CLONE_VFORK != 0 {
		p.vforker, t.isVforking = t, true
		return blocked
	}
	return made
}

// unshare allows a new user namespace. A program that refuses to be root can run in one.
func (t *thread) unshare() result {
	const unmappedUser = 65534
	if t.args[0] != unix.CLONE_NEWUSER {
		return t.unsupported("unshare with the flags %#x", t.args[0])
	}
	if t.make() == 0 {
		t.user = unmappedUser
	}
	return made
}

func (t *thread) execute() result {
	if t.step(unix.PTRACE_SYSCALL, 0).TrapCause() == unix.PTRACE_EVENT_EXEC {
		t.make()
		t.releaseVforker()
		t.deleteTimers()
		t.prepareImage(func(uint64) {})
	}
	return made
}

func (t *thread) exitThread() result {
	switch {
	case len(t.members) == 1:
		return passed
	case t.ID == t.pid:
		return t.unsupported("threads that outlive the first")
	}
	t.Resume(unix.PTRACE_CONT, 0)
	t.noteDeath(tracee.Wait(t.ID))
	t.wakeFutex(t.futexKey(t.clearTID, false), 1, allBits)
	return made
}

// waitForChild asks the kernel without waiting. The end of any process makes the thread ask again.
func (t *thread) waitForChild() result {
	const pidOffset, timesOffset = 16, 32 // in a siginfo_t
	args, options, usage := t.args, 2, t.args[3]
	if t.number == unix.SYS_WAITID {
		options, usage = 3, t.args[4]
		if args[2] == 0 {
			return t.unsupported("waitid without a result")
		}
	}
	args[options] |= unix.WNOHANG
	res := t.makeInstead(t.number, args[:]...)
	if res == 0 && t.number == unix.SYS_WAITID {
		res = result(tracee.Load[int32](&t.Thread, args[2]+pidOffset))
	}
	if res > 0 { // hide the child's real CPU time
		tracee.Store(&t.Thread, usage, unix.Rusage{})
		if t.number == unix.SYS_WAITID {
			tracee.Store(&t.Thread, args[2]+timesOffset, [2]uint64{})
		}
	}
	if res != 0 || args == t.args {
		return made
	}
	t.rewind()
	return t.waitRestartably(0)
}
