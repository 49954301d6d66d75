//go:build linux && amd64

package tracer

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// The operations of futex, and their flags.
const (
	futexOpWait, futexOpWake            = 0, 1
	futexOpRequeue, futexOpCheckRequeue = 3, 4
	futexOpWaitBits, futexOpWakeBits    = 9, 10

	futexPrivate, futexRealtime = 128, 256
	allBits                     = ^uint32(0)
)

// futexKey identifies a futex. A shared futex may have another address in each process, so its key
// has no process, and only the offset within its page. Several futexes can therefore have one key.
// A wake then goes to all of their waiters, which must expect spurious wakes anyway.
type futexKey struct {
	process *process
	addr    uint64
}

// futexWait is the part of a [call] that waits on a futex.
type futexWait struct {
	key futexKey
	// bits is 0 unless the thread is in [machine.futexWaiters].
	bits    uint32
	isWoken bool
}

func (p *process) futexKey(addr uint64, isPrivate bool) futexKey {
	const pageSize = 4096
	if isPrivate {
		return futexKey{p, addr}
	}
	return futexKey{nil, addr % pageSize}
}

func (t *thread) futexCall() (result, bool) {
	if t.number != unix.SYS_FUTEX {
		return 0, false
	}
	key := t.futexKey(t.args[0], t.intArg(1)&futexPrivate != 0)
	holds := func(v uint64) bool { return tracee.Load[uint32](&t.Thread, t.args[0]) == uint32(v) }
	op, bits := t.intArg(1)&^(futexPrivate|futexRealtime), allBits
	if op == futexOpWaitBits || op == futexOpWakeBits {
		bits = uint32(t.args[5])
	}
	switch op {
	case futexOpWait, futexOpWaitBits:
		switch {
		case bits == 0 || t.intArg(1) == futexPrivate|futexRealtime|futexOpWait:
			return passed, true // the kernel refuses it
		case !t.hasBlocked && !holds(t.args[2]):
			return failure(unix.EAGAIN), true
		}
		return t.waitOnFutex(key, bits, op == futexOpWaitBits), true
	case futexOpWake, futexOpWakeBits:
		return t.wakeFutex(key, max(t.intArg(2), 1), bits), true
	case futexOpRequeue, futexOpCheckRequeue:
		if op == futexOpCheckRequeue && !holds(t.args[5]) {
			return failure(unix.EAGAIN), true
		}
		return t.wakeFutex(key, math.MaxInt32, bits), true // a spurious wake does for a move
	}
	return t.unsupported("the futex operation %d", op), true
}

// waitOnFutex waits until the thread is woken. If isAbsolute, the timeout is a time on a clock.
func (t *thread) waitOnFutex(key futexKey, bits uint32, isAbsolute bool) result {
	if !t.hasBlocked {
		timeout, clock := t.timespec(t.args[3]), t.monotonic
		if t.intArg(1)&futexRealtime != 0 {
			clock = t.wall
		}
		if isAbsolute && timeout != forever {
			timeout -= clock.Read()
		}
		t.setTimeoutOn(clock, timeout)
		t.futex, t.futexWaiters = futexWait{key: key, bits: bits}, append(t.futexWaiters, t)
	}
	if t.futex.isWoken {
		return 0
	}
	return t.waitRestartably(failure(unix.ETIMEDOUT))
}

func (t *thread) leaveFutex() {
	if t.futex.bits != 0 {
		t.futexWaiters = slices.DeleteFunc(t.futexWaiters, func(o *thread) bool { return o == t })
	}
}

// wakeFutex wakes up to limit threads, in the order in which they began to wait.
func (m *machine) wakeFutex(key futexKey, limit int, bits uint32) result {
	woken := 0
	for _, t := range m.futexWaiters {
		if f := &t.futex; f.key == key && f.bits&bits != 0 && !f.isWoken &&
			(woken < limit || key.process == nil) {
			woken++
			f.isWoken = true
			t.wake()
		}
	}
	return result(min(woken, limit))
}
