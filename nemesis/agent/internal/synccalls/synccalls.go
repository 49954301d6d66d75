//go:build linux

// Package synccalls counts the calls of sync(2) and syncfs(2) that some processes and their
// descendants make. Linux passes neither call to a FUSE server, so a file system cannot learn of
// them itself.
//
// It counts with perf_event_open(2) on the tracepoints of the two calls, which changes nothing for
// the process. A seccomp filter would need no_new_privs, and ptrace would stop every system call.
package synccalls

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Counter counts calls. It needs CAP_SYS_ADMIN outside of a user namespace, and a kernel with the
// tracepoints. Its methods may be called concurrently.
type Counter struct {
	processes func() []int

	mu     sync.Mutex // guards the fields below
	events []int      // file descriptors, for each thread and tracepoint
	last   uint64
	closed bool
	err    error
}

// New returns a counter for the processes whose IDs the function lists. It begins to count at the
// first call of [Counter.Count] at which there are processes. The counter must be closed.
func New(processes func() []int) *Counter { return &Counter{processes: processes} }

// Count returns the number of calls that have begun. It only grows, and may count a call twice.
func (c *Counter) Count() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.err != nil {
		return c.last
	}
	if len(c.events) == 0 {
		c.events, c.err = openEvents(c.processes)
	}
	var count [8]byte
	c.last = 0
	for _, fd := range c.events {
		if n, _ := unix.Read(fd, count[:]); n == len(count) { // an open counter is always readable
			c.last += binary.NativeEndian.Uint64(count[:])
		}
	}
	return c.last
}

// Err returns why the calls cannot be counted, or nil.
func (c *Counter) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Close ends the counting.
func (c *Counter) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	closeAll(c.events)
	c.events, c.closed = nil, true
}

func closeAll(events []int) {
	for _, fd := range events {
		_ = unix.Close(fd) // nothing was written
	}
}

// openEvents opens the counters for all threads of the processes. A thread that starts meanwhile
// may not inherit them, so it repeats until it finds no new thread.
func openEvents(processes func() []int) (events []int, err error) {
	tracepoints, err := tracepointIDs()
	if err != nil {
		return nil, err
	}
	const maxRounds = 10 // a thread that starts later than that has a parent with counters
	seen := map[int]bool{}
	for round, before := 0, -1; round < maxRounds && before < len(seen); round++ {
		before = len(seen)
		for _, tid := range threadsOf(processes()) {
			for i := 0; i < len(tracepoints) && !seen[tid]; i++ {
				switch fd, err := openEvent(tid, tracepoints[i]); {
				case err == nil:
					events = append(events, fd)
				case !errors.Is(err, unix.ESRCH): // or else the thread has ended
					closeAll(events)
					return nil, err
				}
			}
			seen[tid] = true
		}
	}
	return events, nil
}

// threadsOf returns the IDs of the threads of some processes.
func threadsOf(pids []int) (tids []int) {
	for _, pid := range pids {
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // the process may have ended
		for _, thread := range threads {
			if tid, err := strconv.Atoi(thread.Name()); err == nil {
				tids = append(tids, tid)
			}
		}
	}
	return tids
}

func openEvent(tid int, tracepoint uint64) (int, error) {
	attr := unix.PerfEventAttr{Type: unix.PERF_TYPE_TRACEPOINT, Config: tracepoint,
		Bits: unix.PerfBitInherit}
	attr.Size = uint32(unsafe.Sizeof(attr))
	fd, err := unix.PerfEventOpen(&attr, tid, -1, -1, unix.PERF_FLAG_FD_CLOEXEC)
	return fd, os.NewSyscallError("perf_event_open", err)
}

// tracepointIDs reads the IDs of the two tracepoints from a mount of tracefs that no process sees.
func tracepointIDs() (ids []uint64, err error) {
	config, err := unix.Fsopen("tracefs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("open tracefs: %w", err)
	}
	defer closeAll([]int{config})
	if err := unix.FsconfigCreate(config); err != nil {
		return nil, fmt.Errorf("open tracefs: %w", err)
	}
	root, err := unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, unix.MOUNT_ATTR_RDONLY)
	if err != nil {
		return nil, fmt.Errorf("mount tracefs: %w", err)
	}
	defer closeAll([]int{root})
	for _, call := range []string{"sync", "syncfs"} {
		path := fmt.Sprintf("/proc/self/fd/%d/events/syscalls/sys_enter_%s/id", root, call)
		text, err := os.ReadFile(path)
		id, malformed := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		if err != nil || malformed != nil {
			return nil, fmt.Errorf("find the tracepoint of %s: %w", call, cmp.Or(err, malformed))
		}
		ids = append(ids, id)
	}
	return ids, nil
}
