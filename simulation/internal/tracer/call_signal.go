//go:build linux && amd64

package tracer

import (
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// The kernel keeps the pending signals, and delivers them when a thread resumes. The tracer only
// has to end the calls that a signal would have interrupted.

// signalSet has the bit n-1 for the signal n.
type signalSet uint64

const sigsetSize = 8

func setOf(signals ...unix.Signal) (set signalSet) {
	for _, s := range signals {
		set |= 1 << (s - 1)
	}
	return set
}

func (t *thread) signalCall() (result, bool) {
	switch t.number {
	case unix.SYS_KILL, unix.SYS_TKILL, unix.SYS_TGKILL, unix.SYS_RT_SIGQUEUEINFO,
		unix.SYS_RT_TGSIGQUEUEINFO:
		return t.sendSignal(), true
	case unix.SYS_SIGNALFD, unix.SYS_SIGNALFD4:
		return t.setSignalFile(), true
	case unix.SYS_PAUSE:
		return t.wait(0, passed), true
	case unix.SYS_RT_SIGSUSPEND:
		return t.waitWithMask(t.args[0], 0), true
	case unix.SYS_RT_SIGTIMEDWAIT:
		if pending, _, _ := t.signals(); pending&tracee.Load[signalSet](&t.Thread, t.args[0]) != 0 {
			return passed, true
		}
		if !t.hasBlocked {
			t.setTimeout(t.timespec(t.args[2]))
		}
		return t.wait(failure(unix.EAGAIN), failure(unix.EINTR)), true
	}
	return 0, false
}

func (t *thread) sendSignal() result {
	targets := t.processes // the ID may be that of a group, or of a thread
	isNamed := func(p *process) bool { return p.insideID == t.intArg(0) }
	if i := slices.IndexFunc(targets, isNamed); i >= 0 {
		targets = targets[i : i+1]
	}
	t.isKilling = true
	t.make()
	for _, p := range targets {
		if !p.hasEnded && p.members[0].IsKilled() {
			p.reap()
		}
	}
	t.isKilling = false
	if slices.ContainsFunc(targets, func(p *process) bool { return p.hasEnded }) {
		t.collectEnded()
	} else {
		t.noticeSignals(targets...)
	}
	return made
}

// signal sends a signal to a process.
func (p *process) signal(s unix.Signal) {
	if s == unix.SIGKILL {
		p.kill(p)
		return
	}
	check(unix.Kill(p.pid, s))
	p.noticeSignals(p)
}

// noticeSignals makes the threads of some processes look for signals, and for children that have
// ended.
func (m *machine) noticeSignals(processes ...*process) {
	for _, p := range processes {
		for _, t := range p.members {
			t.mayHaveSignal = true
			t.wake()
		}
		for _, f := range p.signalFiles {
			f.notice()
		}
		// The kernel offers a signal to the first thread before the others, and Python relies on that.
		if first := p.members[0]; m.preferred == nil && slices.Contains(m.runnable, first) {
			if pending, _, _ := first.signals(); pending != 0 {
				m.preferred = first
			}
		}
	}
}

// signals returns the signals that are pending for the thread, that it blocks, and that have no
// effect.
func (t *thread) signals() (pending, masked, ignored signalSet) {
	status := statusOf(t.ID)
	set := func(name string) signalSet { return signalsIn(status, name) }
	harmless := setOf(unix.SIGCHLD, unix.SIGURG, unix.SIGWINCH, unix.SIGCONT)
	return set("SigPnd") | set("ShdPnd"), set("SigBlk"), set("SigIgn") | harmless&^set("SigCgt")
}

// signalsIn returns a field of the result of [statusOf].
func signalsIn(status map[string]string, name string) signalSet {
	return signalSet(must(strconv.ParseUint(status[name], 16, 64)))
}

// hasSignal reports whether a signal interrupts the thread's call. mask replaces the thread's own
// mask, unless it is nil.
func (t *thread) hasSignal(mask *signalSet) bool {
	if !t.mayHaveSignal {
		return false
	}
	pending, masked, ignored := t.signals()
	if mask != nil {
		masked = *mask
	}
	t.mayHaveSignal, t.isInterrupted = pending&^ignored != 0, pending&^masked&^ignored != 0
	return t.isInterrupted
}

// waitWithMask is [thread.wait] for a call that replaces the signal mask, unless the address of
// that mask is 0. The kernel makes an interrupted call, since it must restore the mask afterwards.
func (t *thread) waitWithMask(maskAddr uint64, timedOut result) result {
	var mask *signalSet
	if maskAddr != 0 {
		mask = new(tracee.Load[signalSet](&t.Thread, maskAddr))
	}
	switch {
	case t.timeLeft() == 0:
		return timedOut
	case t.hasSignal(mask):
		return passed
	}
	return blocked
}

// deliverable returns a signal that the thread is about to take, if that can be simulated.
func (t *thread) deliverable(s unix.Signal) unix.Signal {
	if setOf(unix.SIGSTOP, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU)&setOf(s) != 0 {
		t.unsupported("job control with %s", unix.SignalName(s))
	}
	return s
}
