//go:build linux

package synccalls

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sampler records the arguments of sync calls, to find out which file systems were synced. The
// syncfs tracepoint provides only a descriptor number, which the sampler resolves later. By then
// the number may refer to another file, so the sampler records close(2) too.
type sampler struct {
	syncID, syncfsID, closeID uint64 // tracepoint IDs

	events []int  // perf event descriptors
	rings  []ring // by CPU: Linux has no common buffer for events that threads inherit
	// calls holds the calls that were read from the rings but not yet examined. lost is set if the
	// kernel may have dropped records.
	calls map[call]bool
	lost  bool
}

// call is a system call of a process.
type call struct {
	tracepoint uint64
	pid, fd    uint32
}

func newSampler(processes func() []int) (*sampler, error) {
	ids, err := tracepointIDs("sync", "syncfs", "close")
	if err != nil {
		return nil, err
	}
	s := &sampler{syncID: ids[0], syncfsID: ids[1], closeID: ids[2], calls: map[call]bool{}}
	if err := eachThread(processes, s.watchThread); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// maxEvents limits the perf events of a sampler. Each takes a file descriptor, and the FUSE server
// in this process needs descriptors too.
const maxEvents = 8192

// watchThread opens the events of a thread on each CPU.
func (s *sampler) watchThread(tid int) error {
	for cpu := 0; len(s.events) < maxEvents; cpu++ {
		for _, id := range []uint64{s.syncID, s.syncfsID, s.closeID} {
			fd, err := openEvent(unix.PerfEventAttr{Config: id, Sample: 1,
				Sample_type: unix.PERF_SAMPLE_TID | unix.PERF_SAMPLE_RAW}, tid, cpu)
			if cpu > 0 && errors.Is(err, unix.EINVAL) { // there are no more CPUs
				return nil
			}
			if err == nil {
				err = s.add(fd, cpu)
			}
			if err != nil {
				return err
			}
		}
	}
	return errors.New("too many threads and CPUs")
}

// add makes an event write to the ring of its CPU.
func (s *sampler) add(fd, cpu int) error {
	s.events = append(s.events, fd)
	if cpu < len(s.rings) {
		return unix.IoctlSetInt(fd, unix.PERF_EVENT_IOC_SET_OUTPUT, s.rings[cpu].fd)
	}
	const pages = 1 + 4 // the header, and a power of two
	memory, err := unix.Mmap(fd, 0, pages*os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_SHARED)
	if err == nil {
		s.rings = append(s.rings, ring{fd, memory})
	}
	return err
}

// close releases the sampler, which may be nil.
func (s *sampler) close() {
	if s == nil {
		return
	}
	for _, r := range s.rings {
		_ = unix.Munmap(r.memory) // it fails only for a wrong address
	}
	closeAll(s.events)
}

// checkNewCalls examines the calls since the previous check. found reports whether any of them may
// have synced a file system of type fsType. complete is false if records may have been dropped.
func (s *sampler) checkNewCalls(fsType string) (found, complete bool) {
	s.drain()
	calls, lost := s.calls, s.lost
	s.calls, s.lost = map[call]bool{}, false
	for c := range calls {
		if c.tracepoint == s.syncfsID && !found {
			actual, closed := fileSystemOf(c.pid, c.fd), call{s.closeID, c.pid, c.fd}
			s.drain() // the descriptor may have been closed just now
			uncertain := actual == "" || calls[closed] || s.calls[closed] || lost || s.lost
			found = actual == fsType || uncertain
		}
		found = found || c.tracepoint == s.syncID
	}
	return found, !lost && !s.lost
}

// drain moves the records of all rings to s.calls.
func (s *sampler) drain() {
	// The offsets in a sample, see perf_event_open(2) and the format of the tracepoints in tracefs.
	const sizeAt, pidAt, tracepointAt, fdAt = 6, 8, 20, 36
	order := binary.NativeEndian
	for _, r := range s.rings {
		records, full := r.take()
		s.lost = s.lost || full
		for ; len(records) > 0; records = records[order.Uint16(records[sizeAt:]):] {
			if order.Uint32(records) != unix.PERF_RECORD_SAMPLE {
				s.lost = true
				continue
			}
			c := call{tracepoint: uint64(order.Uint16(records[tracepointAt:]))}
			if c.tracepoint != s.syncID {
				c.pid, c.fd = order.Uint32(records[pidAt:]), uint32(order.Uint64(records[fdAt:]))
			}
			s.calls[c] = true
		}
	}
}

// ring is the ring buffer of an event.
type ring struct {
	fd     int
	memory []byte
}

// take removes and returns all records. full is true if the ring was so full that records may have
// been dropped; the kernel itself reports a loss only with the next record.
func (r ring) take() (records []byte, full bool) {
	header := (*unix.PerfEventMmapPage)(unsafe.Pointer(&r.memory[0]))
	data := r.memory[os.Getpagesize():]
	head, tail, size := atomic.LoadUint64(&header.Data_head), header.Data_tail, uint64(len(data))
	from, n := tail%size, head-tail
	first := min(n, size-from)
	records = slices.Concat(data[from:from+first], data[:n-first])
	atomic.StoreUint64(&header.Data_tail, head)
	return records, n > size/2
}

// fileSystemOf returns the type of the file system of a descriptor, or "" if that is not known. It
// sends no request to the file system, whose server may be the caller.
func fileSystemOf(pid, fd uint32) string {
	info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", pid, fd)) // it may have been closed
	_, id, _ := strings.Cut(string(info), "mnt_id:\t")
	id, _, _ = strings.Cut(id, "\n")
	mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid)) // the process may have ended
	for line := range strings.Lines(string(mounts)) {
		if strings.HasPrefix(line, id+" ") {
			_, rest, _ := strings.Cut(line, " - ")
			fsType, _, _ := strings.Cut(rest, " ")
			return fsType
		}
	}
	return ""
}
