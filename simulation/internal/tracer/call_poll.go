//go:build linux && amd64

package tracer

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// maxPolled bounds the descriptors of one call.
const maxPolled = 1 << 16

func (t *thread) pollCall() (result, bool) {
	switch t.number {
	case unix.SYS_EPOLL_WAIT:
		return t.epollWait(0), true
	case unix.SYS_EPOLL_PWAIT:
		return t.epollWait(t.args[4]), true
	case unix.SYS_POLL:
		return t.poll(t.milliseconds(2), 0), true
	case unix.SYS_PPOLL:
		res := t.poll(t.timespec(t.args[2]), t.args[3])
		return t.withTimeLeft(res, t.args[2], time.Nanosecond), true
	case unix.SYS_SELECT:
		res := t.selectFiles(t.loadTime(t.args[4], time.Microsecond), 0)
		return t.withTimeLeft(res, t.args[4], time.Microsecond), true
	case unix.SYS_PSELECT6:
		var mask uint64
		if t.args[5] != 0 {
			mask = tracee.Load[uint64](&t.Thread, t.args[5])
		}
		res := t.selectFiles(t.timespec(t.args[4]), mask)
		return t.withTimeLeft(res, t.args[4], time.Nanosecond), true
	}
	return 0, false
}

// milliseconds returns an argument that is a timeout, which is negative for none.
func (t *thread) milliseconds(arg int) time.Duration {
	if t.intArg(arg) < 0 {
		return forever
	}
	return time.Duration(t.intArg(arg)) * time.Millisecond
}

// withTimeLeft updates the timeout of a call that ends.
func (t *thread) withTimeLeft(res result, addr uint64, unit time.Duration) result {
	if res != blocked && t.timeout != nil {
		left := t.timeLeft()
		if res == passed { // the kernel would not look for a signal without a wait
			left = max(left, unit)
		}
		t.storeTime(addr, left, unit)
	}
	return res
}

func (t *thread) epollWait(mask uint64) result {
	epoll, limit := t.file(t.intArg(0)), t.intArg(2)
	if limit <= 0 {
		return failure(unix.EINVAL)
	}
	events := make([]unix.EpollEvent, min(limit, 128))
	if n := pollNow(epoll, events); n != 0 {
		tracee.Store(&t.Thread, t.args[1], events[:max(n, 0)]...)
		return result(n)
	}
	if !t.hasBlocked {
		timeout := t.milliseconds(3)
		// Go rounds its timeout down, and then waits another millisecond. One wait does for both.
		if t.isGo && t.intArg(3) > 1 {
			timeout += time.Millisecond
		}
		t.setTimeout(timeout)
	}
	t.wakeOn(epoll, unix.EPOLLIN)
	return t.waitWithMask(mask, 0)
}

// pollFiles sets the events of the program's descriptors.
func (t *thread) pollFiles(fds []unix.PollFd) {
	own := make([]unix.PollFd, len(fds))
	for i, fd := range fds {
		if own[i] = (unix.PollFd{Fd: noFile, Events: fd.Events}); fd.Fd >= 0 {
			own[i].Fd = int32(t.file(int(fd.Fd)))
			if f, ok := t.emulated(int(fd.Fd)).(*signalFile); ok {
				f.checkOwner(t)
			}
		}
	}
	pollAll(own)
	for i := range fds {
		if fds[i].Revents = own[i].Revents; fds[i].Fd >= 0 && own[i].Fd == noFile {
			fds[i].Revents = unix.POLLNVAL
		}
	}
}

// awaitFiles blocks a call whose descriptors have none of their events.
func (t *thread) awaitFiles(fds []unix.PollFd, timeout time.Duration, mask uint64) result {
	switch {
	case t.hasBlocked:
	case timeout < 0:
		return failure(unix.EINVAL)
	case timeout == 0:
		return 0
	default:
		t.setTimeout(timeout)
		var order []int32
		events := map[int32]uint32{} // a descriptor may be listed twice
		for _, fd := range fds {
			if _, isListed := events[fd.Fd]; !isListed && fd.Fd >= 0 {
				order = append(order, fd.Fd)
			}
			events[fd.Fd] |= uint32(uint16(fd.Events))
		}
		for _, fd := range order {
			t.wakeOn(t.file(int(fd)), events[fd])
		}
	}
	return t.waitWithMask(mask, 0)
}

func (t *thread) poll(timeout time.Duration, mask uint64) (res result) {
	if uint32(t.args[1]) > maxPolled {
		return failure(unix.EINVAL)
	}
	fds := tracee.LoadAll[unix.PollFd](&t.Thread, t.args[0], t.intArg(1))
	t.pollFiles(fds)
	for _, fd := range fds {
		if fd.Revents != 0 {
			res++
		}
	}
	if res == 0 {
		res = t.awaitFiles(fds, timeout, mask)
	}
	if res >= 0 {
		tracee.Store(&t.Thread, t.args[0], fds...)
	}
	return res
}

// selectFiles is select, whose three sets are turned into a poll.
func (t *thread) selectFiles(timeout time.Duration, mask uint64) (res result) {
	asked := [3]int16{unix.POLLIN, unix.POLLOUT, unix.POLLPRI}
	counted := [3]int16{unix.POLLIN | unix.POLLHUP | unix.POLLERR, unix.POLLOUT | unix.POLLERR,
		unix.POLLPRI}
	if t.intArg(0) < 0 {
		return failure(unix.EINVAL)
	}
	count := min(t.intArg(0), maxPolled)
	var sets [3][]byte
	var fds []unix.PollFd
	var setOfFD []int
	for s := range sets {
		if t.args[1+s] == 0 {
			continue
		}
		sets[s] = tracee.LoadAll[byte](&t.Thread, t.args[1+s], (count+7)/8)
		for fd := range count {
			if sets[s][fd/8]>>(fd%8)&1 != 0 {
				fds, setOfFD = append(fds, unix.PollFd{Fd: int32(fd), Events: asked[s]}), append(setOfFD, s)
			}
		}
		clear(sets[s])
	}
	t.pollFiles(fds)
	for i, fd := range fds {
		if fd.Revents == unix.POLLNVAL {
			return failure(unix.EBADF)
		}
		if s := setOfFD[i]; fd.Revents&counted[s] != 0 {
			sets[s][fd.Fd/8] |= 1 << (fd.Fd % 8)
			res++
		}
	}
	if res == 0 {
		res = t.awaitFiles(fds, timeout, mask)
	}
	for s := 0; s < len(sets) && res >= 0; s++ {
		t.Write(t.args[1+s], sets[s])
	}
	return res
}
