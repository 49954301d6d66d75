//go:build linux && amd64

package tracer

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

// intervalTimer is a timer that a program has set.
type intervalTimer struct {
	clock        *world.Clock // for absolute times
	timer        *world.Timer // nil if it is not set
	at, interval time.Duration
}

// set has expire called after first, and then after each interval. A zero time means never.
func (it *intervalTimer) set(m *machine, first, interval time.Duration, expire func()) {
	it.timer.Stop()
	if it.timer, it.interval = nil, interval; first != 0 {
		it.at = m.world.Now() + m.monotonic.Takes(first)
		it.timer = m.world.At(it.at, func() {
			it.set(m, interval, interval, expire)
			expire()
		})
	}
}

func (it *intervalTimer) left(now time.Duration) time.Duration {
	if it.timer == nil {
		return 0
	}
	return max(it.at-now, time.Microsecond)
}

// settingSize is the size of each of the two times in the setting of a timer.
const settingSize = 16

func (t *thread) storeSetting(addr uint64, it *intervalTimer, unit time.Duration) {
	if addr != 0 {
		t.storeTime(addr, it.interval, unit)
		t.storeTime(addr+settingSize, it.left(t.world.Now()), unit)
	}
}

func (t *thread) timerCall() (result, bool) {
	ring := func() { t.process.signal(unix.SIGALRM) }
	switch t.number {
	case unix.SYS_ALARM:
		left := t.alarm.left(t.world.Now())
		t.alarm.set(t.machine, time.Duration(uint32(t.args[0]))*time.Second, 0, ring)
		return result(max(left.Round(time.Second)/time.Second, min(left, 1))), true
	case unix.SYS_GETITIMER, unix.SYS_SETITIMER:
		it := &t.alarm
		if t.intArg(0) != int(unix.ItimerReal) { // computing takes no time, so the others never expire
			it, ring = &intervalTimer{}, func() {}
		}
		if t.number == unix.SYS_GETITIMER {
			t.storeSetting(t.args[1], it, time.Microsecond)
			return 0, true
		}
		interval, first := t.loadSetting(t.args[1], time.Microsecond)
		t.storeSetting(t.args[2], it, time.Microsecond)
		if it == &t.alarm {
			it.set(t.machine, first, interval, ring)
		}
		return 0, true
	case unix.SYS_TIMER_CREATE:
		return t.createTimer(), true
	case unix.SYS_TIMER_SETTIME, unix.SYS_TIMER_GETTIME, unix.SYS_TIMER_DELETE:
		if id := t.intArg(0); id >= 0 && id < len(t.timers) {
			return t.setTimer(t.timers[id], ring), true
		}
		return failure(unix.EINVAL), true
	case unix.SYS_TIMERFD_CREATE:
		return t.createTimerFile(), true
	case unix.SYS_TIMERFD_SETTIME, unix.SYS_TIMERFD_GETTIME:
		if f, ok := t.emulated(t.intArg(0)).(*timerFile); ok {
			return t.setTimerFile(f), true
		}
		return passed, true // the kernel refuses it
	}
	return 0, false
}

func (t *thread) loadSetting(addr uint64, unit time.Duration) (interval, first time.Duration) {
	if addr == 0 {
		return 0, 0
	}
	return t.loadTime(addr, unit), t.loadTime(addr+settingSize, unit)
}

// createTimer is timer_create for a timer that sends SIGALRM to the process.
func (t *thread) createTimer() result {
	const signalOffset = 8 // in a struct sigevent; the way of notification follows
	clock := t.clock(int32(t.args[0]))
	if clock == nil || t.args[1] != 0 &&
		tracee.Load[[2]int32](&t.Thread, t.args[1]+signalOffset) != [2]int32{int32(unix.SIGALRM), 0} {
		return t.unsupported("a timer that counts CPU time, or does not send SIGALRM")
	}
	tracee.Store(&t.Thread, t.args[2], int32(len(t.timers)))
	t.timers = append(t.timers, &intervalTimer{clock: clock})
	return 0
}

func (p *process) deleteTimers() {
	for _, it := range p.timers {
		it.timer.Stop()
	}
	p.timers = nil
}

// setTimer serves the calls that read, set and delete a timer or a timerfd.
func (t *thread) setTimer(it *intervalTimer, expire func()) result {
	switch t.number {
	case unix.SYS_TIMER_GETTIME, unix.SYS_TIMERFD_GETTIME:
		t.storeSetting(t.args[1], it, time.Nanosecond)
		return 0
	case unix.SYS_TIMER_DELETE:
		it.set(t.machine, 0, 0, nil)
		return 0
	}
	interval, first := t.loadSetting(t.args[2], time.Nanosecond)
	if interval < 0 || first < 0 {
		return failure(unix.EINVAL)
	}
	if first != 0 && t.intArg(1)&unix.TIMER_ABSTIME != 0 {
		first = max(first-it.clock.Read(), 1)
	}
	t.storeSetting(t.args[3], it, time.Nanosecond)
	it.set(t.machine, first, interval, expire)
	return 0
}

// timerFile is a timerfd.
type timerFile struct {
	*pair
	intervalTimer
	expirations uint64
}

func (t *thread) createTimerFile() result {
	f := &timerFile{intervalTimer: intervalTimer{clock: t.clock(int32(t.args[0]))}}
	if f.clock == nil {
		return failure(unix.EINVAL)
	}
	f.pair = t.createPair(t.args[1], f)
	return made
}

func (t *thread) setTimerFile(f *timerFile) result {
	if t.number == unix.SYS_TIMERFD_SETTIME {
		f.clear(t)
	}
	return t.setTimer(&f.intervalTimer, func() {
		f.expirations++
		f.announce(1)
	})
}

func (f *timerFile) clear(t *thread) {
	f.expirations = 0
	f.withdraw(t.file(t.intArg(0)), 0)
}

// suppliesData implements [emulated].
func (*timerFile) suppliesData() bool { return true }

// onEvents implements [emulated].
func (f *timerFile) onEvents(events uint32) {
	if events&unix.EPOLLHUP != 0 {
		f.timer.Stop()
		f.release()
	}
}

// transfer serves a read or a write.
func (f *timerFile) transfer(t *thread, tr transfer) result {
	const counterSize = 8
	switch {
	case tr.isWrite || tr.size() < counterSize:
		return failure(unix.EINVAL)
	case f.expirations == 0:
		return t.awaitFile(unix.POLLIN, tr.flags)
	}
	n := t.scatter(tr, tracee.Bytes([]uint64{f.expirations}))
	f.clear(t)
	return result(n)
}
