package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// meter measures the resources that the node uses. It reads the kernel's counters of each process:
// that needs neither control groups nor access to the node, and works while a process is stopped or
// waits for its disk.
type meter struct {
	disks *disks
	cpu   *cpuAccount
	began time.Time // when the run began
	// receivedBefore and sentBefore are the network byte counts when the run began. In a reused pod
	// they include the traffic of earlier runs.
	receivedBefore, sentBefore uint64

	mu         sync.Mutex                  // guards the fields below
	lastSample map[procfs.Key]processUsage // usage at the last call, by process
	exitedCPU  time.Duration               // CPU time of processes that have ended
	waited     time.Duration               // see [wire.UsageResult]
	nextWalk   time.Time                   // when the files may be measured again
}

// processUsage holds the resources that a process has used.
type processUsage struct {
	cpu       time.Duration
	waited    map[string]time.Duration // time spent waiting for a CPU, by thread
	memory    uint64                   // in use now, in bytes
	allocated uint64                   // see [wire.UsageResult]
}

// usage handles [wire.OpUsage]: it returns the total usage since the run began. The total misses
// the resources that a process used between its last sample and its exit.
func (m *meter) usage(_ context.Context, raw json.RawMessage) (any, error) {
	var args wire.UsageArgs
	if err := json.Unmarshal(raw, &args); len(raw) > 0 && err != nil {
		return nil, wire.Errorf(wire.Refused, "arguments %.200q: %v", raw, err)
	}
	m.cpu.saveRoots()
	m.mu.Lock()
	defer m.mu.Unlock()
	current, err := m.sample()
	if err != nil {
		return nil, err
	}
	for key, used := range m.lastSample {
		if _, lives := current[key]; !lives {
			m.exitedCPU += used.cpu
		}
	}
	m.waited += longestWait(m.lastSample, current)
	m.lastSample = current
	res := wire.UsageResult{CPU: m.exitedCPU, Waited: m.waited, Processors: runtime.NumCPU()}
	for _, used := range current {
		res.CPU += used.cpu
		res.Memory += used.memory
		res.Allocated += used.allocated
	}
	if living, _ := m.disks.processes.Living(); len(living) > 0 { // sample has reported any error
		res.Disk, res.Descriptors = m.diskUse(living[0].PID, args), countDescriptors(living)
	}
	// The kernel's count of written bytes is useless here: for one byte it can count the whole
	// cached range around it, up to some megabytes.
	if c, ok := m.disks.counts(); ok {
		res.Written, res.Syncs, res.DiskBusy = &c.Bytes, &c.Syncs, c.Busy
	}
	res.Received, res.Sent, err = network.Bytes()
	res.Received, res.Sent = res.Received-m.receivedBefore, res.Sent-m.sentBefore
	return res, err
}

// sample returns the current usage of each process.
func (m *meter) sample() (map[procfs.Key]processUsage, error) {
	all, err := m.disks.processes.All()
	if err != nil {
		return nil, err
	}
	current := map[procfs.Key]processUsage{}
	for _, st := range all {
		memory, allocated, err := memoryOf(fmt.Sprintf("/proc/%d/", st.PID))
		if procfs.Gone(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read the memory of process %d: %w", st.PID, err)
		}
		current[st.Key()] = processUsage{st.CPU, cpuWaitByThread(st.PID), memory, allocated}
	}
	return current, nil
}

// longestWait returns the longest time that any one thread waited for a CPU between two
// measurements. The threads' times are not added up: they wait at the same time, while the node
// makes progress in the threads that run.
func longestWait(before, current map[procfs.Key]processUsage) (longest time.Duration) {
	for key, used := range current {
		for thread, waited := range used.waited {
			longest = max(longest, waited-before[key].waited[thread])
		}
	}
	return longest
}

// cpuWaitByThread returns how long each thread of a process has waited for a CPU.
func cpuWaitByThread(pid int) map[string]time.Duration {
	tasks := fmt.Sprintf("/proc/%d/task/", pid)
	threads, _ := os.ReadDir(tasks) // the process may have ended
	all := make(map[string]time.Duration, len(threads))
	for _, t := range threads {
		text, err := procfs.ReadFile(tasks + t.Name() + "/schedstat")
		if err != nil { // the thread has ended, or the kernel does not count waits
			continue
		}
		if f := strings.Fields(text); len(f) > 1 { // time running, time waiting
			waited, _ := strconv.ParseInt(f[1], 10, 64)
			all[t.Name()] = time.Duration(waited)
		}
	}
	return all
}

// memoryOf returns the bytes that a process uses and has allocated, without mapped files.
func memoryOf(dir string) (used, allocated uint64, err error) {
	text, err := procfs.ReadFile(dir + "statm")
	if err != nil {
		return 0, 0, err
	}
	var unused, resident, shared, data uint64 // in pages
	_, err = fmt.Sscan(text, &unused, &resident, &shared, &unused, &unused, &data)
	page := uint64(os.Getpagesize())
	return (resident - min(shared, resident)) * page, data * page, err
}

// countDescriptors returns the number of open file descriptors, or nil if it is not known.
func countDescriptors(processes []procfs.Stat) *uint64 {
	var sum uint64
	for _, p := range processes {
		n, err := descriptorsOf(p.PID)
		if err != nil && !procfs.Gone(err) {
			return nil
		}
		sum += uint64(n)
	}
	return &sum
}

// descriptorsOf counts the file descriptors of a process. Since Linux 6.2, their number is the size
// of their directory. On older kernels the count stops at maxEntries.
func descriptorsOf(pid int) (int, error) {
	path := fmt.Sprintf("/proc/%d/fd", pid)
	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		return int(info.Size()), nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(maxEntries)
	if errors.Is(err, io.EOF) {
		return 0, nil
	}
	return len(names), err
}
