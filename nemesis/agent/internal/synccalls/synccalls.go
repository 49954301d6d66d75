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
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// WritebackTime is how long the pages of mapped files may take to reach a FUSE server after a call.
const WritebackTime = 300 * time.Millisecond

// Counter counts sync and syncfs calls. It needs CAP_SYS_ADMIN in the initial user namespace, and a
// kernel with system call tracepoints. Its methods may be called concurrently.
type Counter struct {
	processes func() []int
	fsType    string

	mu         sync.Mutex // guards the fields below
	events     []int      // file descriptors, for each thread and tracepoint
	totalCalls uint64     // the calls on any file system
	lastCount  uint64     // the result of Count
	sampler    *sampler   // nil until the first sync call has been counted
	closed     bool
	err        error
}

// New returns a counter for calls that sync a file system of type fsType. processes returns the
// PIDs to watch. Counting starts with the first [Counter.Count] that finds a process. The caller
// must close the counter.
func New(processes func() []int, fsType string) *Counter {
	return &Counter{processes: processes, fsType: fsType}
}

// Count returns a number that increases whenever a sync or syncfs call has begun since the previous
// Count. It ignores calls that are known to have synced another type of file system. Few stores
// make these calls at all, so Count inspects their arguments only after the first call, which
// always counts.
func (c *Counter) Count() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.err != nil {
		return c.lastCount
	}
	if len(c.events) == 0 {
		c.err = c.open()
	}
	before := c.totalCalls
	c.totalCalls = c.read()
	synced := c.totalCalls > before
	if c.sampler != nil {
		found, complete := c.sampler.checkNewCalls(c.fsType)
		synced = found || !complete && c.read() > before
	} else if synced && before == 0 {
		c.sampler, _ = newSampler(c.processes) // without it, every call counts
	}
	if synced {
		c.lastCount++
	}
	return c.lastCount
}

// open opens the counters.
func (c *Counter) open() error {
	tracepoints, err := tracepointIDs("sync", "syncfs")
	if err != nil {
		return err
	}
	return eachThread(c.processes, func(tid int) error {
		for _, id := range tracepoints {
			fd, err := openEvent(unix.PerfEventAttr{Config: id}, tid, -1)
			if err != nil {
				return err
			}
			c.events = append(c.events, fd)
		}
		return nil
	})
}

// read returns the sum of the counters.
func (c *Counter) read() (sum uint64) {
	var count [8]byte
	for _, fd := range c.events {
		if n, _ := unix.Read(fd, count[:]); n == len(count) { // an open counter is always readable
			sum += binary.NativeEndian.Uint64(count[:])
		}
	}
	return sum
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
	c.sampler.close()
	c.events, c.sampler, c.closed = nil, nil, true
}

func closeAll(events []int) {
	for _, fd := range events {
		_ = unix.Close(fd) // nothing was written
	}
}

// eachThread calls open for all threads of the processes. A thread that starts meanwhile may not
// inherit the events, so it repeats until it finds no new thread.
func eachThread(processes func() []int, open func(tid int) error) error {
	const maxRounds = 10 // a thread that starts later than that has a parent with counters
	seen := map[int]bool{}
	for round, before := 0, -1; round < maxRounds && before < len(seen); round++ {
		before = len(seen)
		for _, tid := range threadsOf(processes()) {
			if seen[tid] {
				continue
			}
			if err := open(tid); err != nil && !errors.Is(err, unix.ESRCH) { // ESRCH: the thread has exited
				return err
			}
			seen[tid] = true
		}
	}
	return nil
}

// threadsOf returns the IDs of the threads of some processes.
func threadsOf(pids []int) (tids []int) {
	for _, pid := range pids {
		threads, _ := procfs.IDs(fmt.Sprintf("/proc/%d/task", pid)) // the process may have ended
		tids = append(tids, threads...)
	}
	return tids
}

// openEvent opens the tracepoint attr.Config for a thread and its descendants. cpu is -1 for all.
func openEvent(attr unix.PerfEventAttr, tid, cpu int) (int, error) {
	attr.Type, attr.Bits = unix.PERF_TYPE_TRACEPOINT, unix.PerfBitInherit
	attr.Size = uint32(unsafe.Sizeof(attr))
	fd, err := unix.PerfEventOpen(&attr, tid, cpu, -1, unix.PERF_FLAG_FD_CLOEXEC)
	return fd, os.NewSyscallError("perf_event_open", err)
}

// tracepointIDs returns the IDs of the entry tracepoints of the named system calls. It reads them
// from a detached tracefs mount, which no other process can see.
func tracepointIDs(calls ...string) (ids []uint64, err error) {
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
	for _, call := range calls {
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
