//go:build linux && amd64

package tracer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

const (
	watchInterval = 500 * time.Millisecond
	// leastProgress is the virtual time that must pass while a thread uses [Config.MaxSpin] of CPU
	// time. A busy loop is not free of system calls, since a garbage collector makes some.
	leastProgress = 100 * time.Millisecond
	// maxSleep bounds the time that a thread may wait in the kernel, other than for a CPU or a disk.
	maxSleep = 10 * time.Second
	// maxMemory bounds the memory and the files of all programs, unless half of the host's is less.
	maxMemory = 8 << 30
	// clockTick is the unit of the CPU times in /proc.
	clockTick = 10 * time.Millisecond
)

// watchdog ends a simulation that makes no progress, or needs too much memory. It runs beside the
// tracer's thread, in real time, and never changes a simulation that it does not end.
type watchdog struct {
	traps   atomic.Uint64
	elapsed atomic.Int64 // the virtual time of the last trap
	running atomic.Int64 // the ID of the thread that has run last
	inits   sync.Map     // the set of the IDs of the machines' first processes
	verdict atomic.Pointer[string]
}

func (w *watchdog) watchFiles(init int)  { w.inits.Store(init, true) }
func (w *watchdog) forgetFiles(init int) { w.inits.Delete(init) }

// explain returns why the simulation has ended, if its thread has noticed err.
func (w *watchdog) explain(err error) string {
	if verdict := w.verdict.Load(); verdict != nil {
		return *verdict
	}
	return err.Error()
}

// watch returns when it has killed all programs.
func (w *watchdog) watch(maxSpin time.Duration) {
	var host unix.Sysinfo_t
	_ = unix.Sysinfo(&host) // it cannot fail
	memoryLimit := min(maxMemory, host.Totalram*uint64(host.Unit)/2)
	var lastTraps uint64
	var lastID int64
	var progress, asleep time.Duration
	cpuBefore := map[int64]time.Duration{} // of each thread, when it was first seen after progress
	for verdict := ""; ; time.Sleep(watchInterval) {
		id := w.running.Load()
		name, state, cpu := threadState(id)
		if traps := w.traps.Load(); traps != lastTraps || id != lastID {
			lastTraps, lastID, asleep = traps, id, 0
		} else if state == "S" {
			asleep += watchInterval
		}
		if now := time.Duration(w.elapsed.Load()); now >= progress+leastProgress {
			progress = now
			clear(cpuBefore)
		}
		if _, ok := cpuBefore[id]; !ok {
			cpuBefore[id] = cpu
		}
		switch {
		case cpu-cpuBefore[id] > maxSpin:
			verdict = fmt.Sprintf("a thread of %s has computed or spun for %v with hardly a system call, "+
				"and no other thread can run meanwhile", name, maxSpin)
		case asleep > maxSleep:
			call, _ := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", id)) // it may have just ended
			number, _, _ := strings.Cut(string(call), " ")
			verdict = fmt.Sprintf("a thread of %s waits in the system call %s in a way that cannot be "+
				"simulated", name, number)
		case w.memory() > memoryLimit:
			verdict = fmt.Sprintf("the programs and their files need more than %d MiB of memory",
				memoryLimit>>20)
		default:
			continue
		}
		w.verdict.Store(&verdict)
		_ = unix.Kill(-1, unix.SIGKILL) // as process 1, the tracer reaches only its own descendants
		return
	}
}

// threadState returns the name, the state and the CPU time of a thread, or zeros if it has ended.
func threadState(id int64) (name, state string, cpu time.Duration) {
	const userField, systemField = 11, 12 // after the name
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/stat", id))
	text := string(data)
	end := strings.LastIndexByte(text, ')')
	if err != nil || end < 0 {
		return "", "", 0
	}
	fields := strings.Fields(text[end+1:])
	var user, system time.Duration
	_, _ = fmt.Sscan(fields[userField]+" "+fields[systemField], &user, &system) // they are numbers
	return text[strings.IndexByte(text, '(')+1 : end], fields[0], (user + system) * clockTick
}

// memory returns the private memory of all processes, plus the size of the machines' files.
func (w *watchdog) memory() (bytes uint64) {
	paths, _ := filepath.Glob("/proc/[0-9]*/statm") // the pattern is valid
	for _, path := range paths {
		var size, resident, shared uint64
		data, _ := os.ReadFile(path) // the process may have ended
		if _, err := fmt.Sscan(string(data), &size, &resident, &shared); err == nil {
			bytes += (resident - shared) * uint64(os.Getpagesize())
		}
	}
	for init := range w.inits.Range {
		root := fmt.Sprintf("/proc/%d/root", init)
		for _, dir := range []string{"tmp", "dev/shm", sandbox.Data} {
			var fs unix.Statfs_t
			if unix.Statfs(filepath.Join(root, dir), &fs) == nil {
				bytes += (fs.Blocks - fs.Bfree) * uint64(fs.Bsize)
			}
		}
	}
	return bytes
}
