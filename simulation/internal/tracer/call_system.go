//go:build linux && amd64

package tracer

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// The memory that each machine claims to have.
const memoryBytes, freeBytes = 4 << 30, 2 << 30

// systemCall serves the calls that ask about the machine.
func (t *thread) systemCall() (result, bool) {
	const defaultPriority = 20
	switch t.number {
	case unix.SYS_GETRANDOM:
		b := randomBytes(t.random, t.buffer[:min(t.args[1], uint64(len(t.buffer)))])
		t.Write(t.args[0], b)
		return result(len(b)), true
	case unix.SYS_GETRUSAGE:
		tracee.Store(&t.Thread, t.args[1], unix.Rusage{Utime: unix.NsecToTimeval(int64(t.cpuTime))})
	case unix.SYS_TIMES:
		tracee.Store(&t.Thread, t.args[0], unix.Tms{Utime: int64(t.cpuTime / clockTick)})
		return result(t.monotonic.Read() / clockTick), true
	case unix.SYS_SYSINFO:
		tracee.Store(&t.Thread, t.args[0], unix.Sysinfo_t{Uptime: int64(t.monotonic.Read() / time.Second),
			Totalram: memoryBytes, Freeram: freeBytes, Procs: 1, Unit: 1})
	case unix.SYS_GETCPU:
		tracee.Store(&t.Thread, t.args[0], uint32(0))
		tracee.Store(&t.Thread, t.args[1], uint32(0))
	case unix.SYS_SCHED_GETAFFINITY: // a second CPU would double the traps, and never run in parallel
		const maskSize = 8
		tracee.Store(&t.Thread, t.args[2], uint64(1))
		return maskSize, true
	case unix.SYS_GETPRIORITY:
		return defaultPriority, true
	case unix.SYS_SCHED_SETAFFINITY, unix.SYS_SETPRIORITY, unix.SYS_SCHED_GETSCHEDULER,
		unix.SYS_SCHED_SETSCHEDULER, unix.SYS_SCHED_SETPARAM, unix.SYS_IOPRIO_GET, unix.SYS_IOPRIO_SET:
	case unix.SYS_GETGROUPS:
		if t.container != nil { // otherwise they are those of raftcheck's user
			return passed, true
		}
	default:
		return 0, false
	}
	return 0, true
}
