//go:build linux && amd64

package tracer

import (
	"bytes"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

const (
	// syscallStop is the signal of a stop at the beginning or the end of a system call.
	syscallStop = unix.SIGTRAP | 0x80
	// readingsPerTrap is [vdso.Shared.Readings].
	readingsPerTrap = 2000
)

// syscallCode is the instruction that makes a system call.
var syscallCode = []byte{0x0f, 0x05}

// thread is a thread of a simulated program. It is stopped, except within its own methods.
type thread struct {
	*process
	tracee.Thread
	call
	// isInCall says that it has stopped before a system call, and isBlocked that it waits there.
	isInCall, isBlocked, hasEnded bool
	// busySince is when it was created or last woken.
	busySince time.Duration
	// mayHaveSignal is false only if no signal is pending for it.
	mayHaveSignal bool
	// clearTID is the futex that is woken when it ends.
	clearTID uint64
	// pushed is the size of what [thread.push] has written.
	pushed uint64
}

func (p *process) addThread(id int) *thread {
	t := &thread{process: p, Thread: tracee.Thread{ID: id}, busySince: p.world.Now()}
	p.members, p.threads[id] = append(p.members, t), t
	return t
}

// forget removes a thread that no longer exists.
func (t *thread) forget() {
	isIt := func(o *thread) bool { return o == t }
	t.endCall()
	t.hasEnded, t.isBlocked = true, false
	delete(t.threads, t.ID)
	t.members, t.runnable = slices.DeleteFunc(t.members, isIt), slices.DeleteFunc(t.runnable, isIt)
}

// step resumes the thread, and returns its next stop with the registers loaded. If the thread ends
// instead, so does its process.
func (t *thread) step(request int, signal unix.Signal) unix.WaitStatus {
	t.running.Store(int64(t.ID))
	t.Resume(request, signal)
	for {
		id, status := tracee.Wait(tracee.Any)
		if !status.Stopped() {
			if t.noteDeath(id, status); t.hasEnded {
				t.process.reap()
				return status
			}
			continue
		}
		if status.TrapCause() == unix.PTRACE_EVENT_EXEC {
			t.becomeLeader()
		}
		t.LoadRegs()
		return status
	}
}

// runToTrap lets the thread run until it stops before a system call, or ends.
func (t *thread) runToTrap() {
	t.shared.Elapsed, t.shared.Readings = 0, readingsPerTrap
	for id := range t.shared.Clocks {
		t.shared.Clocks[id] = t.read(int32(id))
	}
	for signal := unix.Signal(0); !t.isInCall; {
		status := t.step(unix.PTRACE_CONT, signal)
		switch signal = 0; {
		case t.hasEnded:
			t.collectEnded()
			return
		case status.TrapCause() == unix.PTRACE_EVENT_SECCOMP:
			t.isInCall, t.call = true, call{number: t.Regs.Orig_rax, args: t.Args()}
		case status.StopSignal() != unix.SIGSEGV || !t.emulateTSC():
			signal = t.deliverable(status.StopSignal())
		}
	}
	t.traps.Add(1)
	t.elapsed.Store(int64(t.world.Now()))
	// No clock may go back behind a reading.
	spent := trapCost + max(t.wall.Takes(t.shared.Elapsed), t.monotonic.Takes(t.shared.Elapsed))
	t.cpuTime += spent
	t.world.Spend(spent)
}

// emulateTSC carries out the instruction at which the thread has faulted, if that reads the CPU's
// time stamp counter. Some runtimes seed their schedulers from it.
func (t *thread) emulateTSC() bool {
	const ticksPerNanosecond = 2
	var code [3]byte
	t.TryRead(t.Regs.Rip, code[:])
	switch {
	case bytes.HasPrefix(code[:], []byte{0x0f, 0x31}): // rdtsc
		t.Edit().Rip += 2
	case code == [3]byte{0x0f, 0x01, 0xf9}: // rdtscp
		t.Edit().Rip, t.Edit().Rcx = t.Regs.Rip+3, 0
	default:
		return false
	}
	t.shared.Elapsed += vdso.ReadingCost * time.Nanosecond
	ticks := uint64(t.monotonic.Read()+t.shared.Elapsed) * ticksPerNanosecond
	t.Edit().Rax, t.Edit().Rdx = ticks&(1<<32-1), ticks>>32
	return true
}

// make lets the kernel make the current call now, and returns its result. The call must not block.
func (t *thread) make() result {
	t.step(unix.PTRACE_SYSCALL, 0)
	return result(t.Regs.Rax)
}

// makeInstead is [thread.make] for another call. The program finds its registers unchanged.
func (t *thread) makeInstead(number uint64, args ...uint64) result {
	t.Edit().Orig_rax = number
	t.SetArgs(args...)
	res := t.make()
	t.Edit().Orig_rax = t.number
	t.SetArgs(t.args[:]...)
	return res
}

// rewind takes a thread whose call has been made back to the stop before that call.
func (t *thread) rewind() {
	defer t.BlockSignals()()
	t.Edit().Rip, t.Edit().Rax = t.Regs.Rip-tracee.SyscallSize, t.number
	t.step(unix.PTRACE_CONT, 0)
}

// inject has a thread that is not in a call make one, with the instruction at an address.
func (t *thread) inject(at, number uint64, args ...uint64) result {
	defer t.BlockSignals()()
	saved := t.Regs
	t.Edit().Rip, t.Edit().Rax, t.Edit().Orig_rax = at, number, tracee.NoCall
	t.SetArgs(args...)
	for stops := 0; stops < 2; { // before and after the call; the filter may add one between them
		if t.step(unix.PTRACE_SYSCALL, 0).StopSignal() == syscallStop {
			stops++
		}
	}
	res := result(t.Regs.Rax)
	*t.Edit() = saved
	return res
}

// mustInject is [thread.inject] for a call that cannot fail.
func (t *thread) mustInject(at, number uint64, args ...uint64) uint64 {
	res := t.inject(at, number, args...)
	check(res.err())
	return uint64(res)
}

// lastCallSite returns the address of the instruction that has made the thread's last call.
func (t *thread) lastCallSite() uint64 { return t.Regs.Rip - tracee.SyscallSize }

// push writes a string below the stack of a program that has not begun, and returns its address.
func (t *thread) push(text string) uint64 {
	t.pushed += uint64(len(text)+8) &^ 7
	t.Write(t.Regs.Rsp-t.pushed, append([]byte(text), 0))
	return t.Regs.Rsp - t.pushed
}
