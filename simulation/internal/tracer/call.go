//go:build linux && amd64

package tracer

import (
	"fmt"
	"math"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

// call is the system call before which a thread has stopped. Its handler runs again whenever the
// thread is woken, until it returns another result than [blocked].
type call struct {
	number uint64
	args   [6]uint64
	// hasBlocked says that the handler has run before.
	hasBlocked bool
	// isInterrupted says that a signal ends the call, so the thread must run at once and take it.
	isInterrupted bool
	// timeout wakes the thread at the deadline. It is nil if there is none.
	timeout  *world.Timer
	deadline time.Duration
	// files has the tracer's copies of the program's descriptors, and watches wake the thread.
	files   map[int]int
	watches []*watch

	futex futexWait
	// isVforking says that its child has neither executed a program nor ended.
	isVforking bool
	// written is how much of a large write has been done.
	written int
}

// result is what a system call returns, or one of the constants.
type result int64

const (
	// passed leaves the call to the kernel. No other thread runs first, so it cannot block if it would
	// not have blocked now.
	passed result = math.MinInt64 + iota
	// made says that the kernel has made the call.
	made
	blocked
)

// maxErrno is the highest number of an error.
const maxErrno = 4095

func failure(errno unix.Errno) result { return -result(errno) }

// resultOf returns value, or err if that is not nil. err must be a [unix.Errno].
func resultOf(value int, err error) result {
	if err != nil {
		return failure(err.(unix.Errno)) //nolint:errorlint // it comes straight from a system call
	}
	return result(value)
}

func (r result) err() error {
	if r < 0 && r >= -maxErrno {
		return unix.Errno(-r)
	}
	return nil
}

// serve runs the handler of the thread's call, and reports whether another thread may run next.
func (t *thread) serve() (mayGiveWay bool) {
	res := t.handle()
	t.mix(uint64(t.world.Now()), t.number, uint64(res), t.Regs.Rsp)
	switch {
	case t.hasEnded:
		return false
	case res == blocked:
		t.isBlocked, t.hasBlocked = true, true
		if !t.isSchedulerWait() {
			t.hold(t.timeLeft())
		}
		return false
	case res != passed && res != made:
		t.Edit().Orig_rax, t.Edit().Rax = tracee.NoCall, uint64(res)
	}
	mayGiveWay = res != passed && !t.isInterrupted
	t.endCall()
	return mayGiveWay
}

// isSchedulerWait reports whether Go's scheduler makes such a call when it has nothing to run.
func (t *thread) isSchedulerWait() bool {
	return t.number == unix.SYS_FUTEX && t.args[1] == futexPrivate|futexOpWait ||
		t.number == unix.SYS_EPOLL_PWAIT || t.number == unix.SYS_NANOSLEEP
}

func (t *thread) endCall() {
	for _, w := range t.watches {
		t.poller.remove(w)
	}
	for _, file := range t.files {
		check(unix.Close(file))
	}
	t.timeout.Stop()
	t.leaveFutex()
	t.isInCall, t.call = false, call{}
}

// handle chooses the handler. Each call that is not in [baseFilter] comes here.
func (t *thread) handle() result {
	for _, family := range []func(*thread) (result, bool){
		(*thread).futexCall, (*thread).pollCall, (*thread).transferCall, (*thread).timeCall,
		(*thread).fileCall, (*thread).socketCall, (*thread).processCall, (*thread).signalCall,
		(*thread).timerCall, (*thread).systemCall,
	} {
		if res, ok := family(t); ok {
			return res
		}
	}
	return t.unsupported("system call %d", t.number)
}

// unsupported ends the simulation.
func (t *thread) unsupported(format string, args ...any) result {
	panic(refusal{fmt.Errorf("%s on %s needs %s, which cannot be simulated", t.program, t.name,
		fmt.Sprintf(format, args...))})
}

// intArg returns an argument of the type int.
func (t *thread) intArg(i int) int { return int(int32(t.args[i])) }

// forever is a timeout that never ends.
const forever = time.Duration(math.MaxInt64)

// setTimeout makes the call time out when the machine's monotonic clock has advanced by d.
func (t *thread) setTimeout(d time.Duration) { t.setTimeoutOn(t.monotonic, d) }

func (t *thread) setTimeoutOn(c *world.Clock, d time.Duration) {
	if t.timeout.Stop(); d != forever {
		t.deadline = t.world.Now() + c.Takes(d)
		t.timeout = t.world.At(t.deadline, t.wake)
	}
}

// timeLeft returns the true time until the deadline.
func (t *thread) timeLeft() time.Duration {
	if t.timeout == nil {
		return forever
	}
	return max(t.deadline-t.world.Now(), 0)
}

// wait returns one of two results if the deadline has passed or a signal has come, and else blocks.
func (t *thread) wait(timedOut, interrupted result) result {
	switch {
	case t.timeLeft() == 0:
		return timedOut
	case t.hasSignal(nil):
		return interrupted
	}
	return blocked
}

// waitRestartably is [thread.wait] for a call that SA_RESTART repeats, unless it has a timeout.
func (t *thread) waitRestartably(timedOut result) result {
	const restartIfAsked = 512 // ERESTARTSYS, for which the kernel looks at the handler's flags
	res := t.wait(timedOut, failure(unix.EINTR))
	if !t.isInterrupted || t.timeout != nil {
		return res
	}
	t.makeInstead(tracee.NoCall)
	t.Edit().Rax = ^uint64(restartIfAsked - 1)
	return made
}

// noFile is the result of [thread.file] for a descriptor that is not open.
const noFile = -1

// file returns the tracer's copy of a descriptor, until the end of the call.
func (t *thread) file(fd int) int {
	if file, ok := t.files[fd]; ok {
		return file
	}
	file, err := unix.PidfdGetfd(t.pidfd, fd, 0)
	if err == unix.EBADF {
		return noFile
	}
	check(err)
	if t.files == nil {
		t.files = map[int]int{}
	}
	t.files[fd] = file
	return file
}

// wakeOn wakes the thread when a file of its call has one of the events. It does nothing if the
// call has blocked before.
func (t *thread) wakeOn(file int, events uint32) {
	if !t.hasBlocked {
		t.watches = append(t.watches, t.poller.add(file, events, func(uint32) { t.wake() }))
	}
}
