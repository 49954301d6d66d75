//go:build linux && amd64

package tracer

import (
	"cmp"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// poller tells the tracer which of its descriptors have become ready. All of them are local to the
// kernel, so they change only while a thread or the tracer itself makes a call.
type poller struct {
	fd      int
	lastID  int32
	watches map[int32]*watch
	events  []unix.EpollEvent
}

// watch is a descriptor in a [poller].
type watch struct {
	id      int32
	fd      int
	onReady func(events uint32)
}

func newPoller() *poller {
	return &poller{fd: must(unix.EpollCreate1(unix.EPOLL_CLOEXEC)), watches: map[int32]*watch{},
		events: make([]unix.EpollEvent, 1024)}
}

// add has onReady called whenever one of the events newly occurs.
func (p *poller) add(fd int, events uint32, onReady func(events uint32)) *watch {
	p.lastID++
	w := &watch{id: p.lastID, fd: fd, onReady: onReady}
	p.watches[w.id] = w
	p.control(unix.EPOLL_CTL_ADD, w, events)
	return w
}

func (p *poller) change(w *watch, events uint32) { p.control(unix.EPOLL_CTL_MOD, w, events) }

// remove ends a watch. It must be called before the descriptor is closed.
func (p *poller) remove(w *watch) {
	delete(p.watches, w.id)
	p.control(unix.EPOLL_CTL_DEL, w, 0)
}

func (p *poller) control(op int, w *watch, events uint32) {
	err := unix.EpollCtl(p.fd, op, w.fd, &unix.EpollEvent{Events: events | unix.EPOLLET, Fd: w.id})
	if err != unix.EPERM { // such a file never changes its readiness
		check(err)
	}
}

// dispatch calls the watches that are ready, until none is. The kernel's order may depend on the
// order in which the threads of a process die, so the oldest watch comes first.
func (p *poller) dispatch() {
	for n := pollNow(p.fd, p.events); n > 0; n = pollNow(p.fd, p.events) {
		slices.SortFunc(p.events[:n], func(a, b unix.EpollEvent) int { return cmp.Compare(a.Fd, b.Fd) })
		for _, e := range p.events[:n] {
			if w := p.watches[e.Fd]; w != nil {
				w.onReady(e.Events)
			}
		}
	}
}

// pollNow is epoll_wait without a wait. It returns the result of the system call.
func pollNow(fd int, events []unix.EpollEvent) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_WAIT, uintptr(fd),
		uintptr(unsafe.Pointer(unsafe.SliceData(events))), uintptr(len(events)), 0, 0, 0)
	if errno != 0 {
		return -int(errno)
	}
	return int(n)
}

// pollAll is poll without a wait.
func pollAll(fds []unix.PollFd) {
	for {
		if _, err := unix.Poll(fds, 0); err != unix.EINTR {
			check(err)
			return
		}
	}
}
