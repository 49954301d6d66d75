//go:build linux && amd64

package tracer

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// yieldTime is how long a thread sleeps that gives up the CPU.
const yieldTime = 20 * time.Microsecond

func (t *thread) timeCall() (result, bool) {
	switch t.number {
	case unix.SYS_NANOSLEEP:
		return t.sleep(unix.CLOCK_MONOTONIC, 0, t.args[0], t.args[1]), true
	case unix.SYS_CLOCK_NANOSLEEP:
		return t.sleep(int32(t.args[0]), t.intArg(1), t.args[2], t.args[3]), true
	case unix.SYS_SCHED_YIELD:
		if !t.hasBlocked {
			t.setTimeout(yieldTime)
		}
		return t.wait(0, 0), true
	case unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY, unix.SYS_TIME:
		return t.readClock(), true
	}
	return 0, false
}

// readClock serves the readings that the vDSO does not.
func (t *thread) readClock() result {
	wall := t.wall.Read()
	switch t.number {
	case unix.SYS_CLOCK_GETTIME:
		t.storeTime(t.args[1], t.read(int32(t.args[0])), time.Nanosecond)
	case unix.SYS_GETTIMEOFDAY:
		t.storeTime(t.args[0], wall, time.Microsecond)
		tracee.Store(&t.Thread, t.args[1], uint64(0)) // the time zone
	default:
		tracee.Store(&t.Thread, t.args[0], wall/time.Second)
		return result(wall / time.Second)
	}
	return 0
}

// sleep is clock_nanosleep.
func (t *thread) sleep(clockID int32, flags int, request, remaining uint64) result {
	clock, isAbsolute := t.clock(clockID), flags&unix.TIMER_ABSTIME != 0
	if clock == nil {
		return t.unsupported("a sleep on the clock %d", clockID)
	}
	if !t.hasBlocked {
		switch d := t.timespec(request); {
		case d < 0:
			return failure(unix.EINVAL)
		case isAbsolute:
			t.setTimeoutOn(clock, d-clock.Read())
		case t == t.monitor:
			t.setTimeout(t.monitorSleep(d))
		default:
			t.setTimeout(d)
		}
	}
	res := t.wait(0, failure(unix.EINTR))
	if t.isInterrupted && !isAbsolute {
		t.storeTime(remaining, t.timeLeft(), time.Nanosecond)
	}
	if res != blocked && t == t.monitor {
		t.isMonitorLate = false
	}
	return res
}

// timespec reads a struct timespec. The address 0 stands for [forever].
func (t *thread) timespec(addr uint64) time.Duration { return t.loadTime(addr, time.Nanosecond) }

// loadTime reads a number of seconds, and a number of units. It is negative if it is not valid.
func (t *thread) loadTime(addr uint64, unit time.Duration) time.Duration {
	const maxSeconds = 1 << 33
	if addr == 0 {
		return forever
	}
	v := tracee.Load[[2]time.Duration](&t.Thread, addr)
	if v[0] < 0 || v[1] < 0 || unit == time.Nanosecond && v[1] >= time.Second {
		return -1
	}
	return min(v[0], maxSeconds)*time.Second + v[1]*unit
}

func (t *thread) storeTime(addr uint64, d, unit time.Duration) {
	tracee.Store(&t.Thread, addr, d/time.Second, d%time.Second/unit)
}
