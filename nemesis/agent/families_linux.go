package agent

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// clocksNeed says what a machine needs for skewed clocks.
const clocksNeed = "amd64 or arm64, a vDSO, ptrace with CAP_SYS_PTRACE"

// newFamilies returns every family of faults. None changes the system before its first op.
func newFamilies() []family {
	p := &processes{self: os.Getpid()}
	d := &disks{processes: p}
	m := &meter{self: p.self, disks: d}
	return []family{p.family(), (&second{processes: p}).family(), (&firewall{}).family(),
		(&resetter{}).family(), (&shaper{}).family(), (&relay{}).family(),
		(&clocks{processes: p}).family(), d.family(),
		{ops: map[string]handler{wire.OpUsage: m.usage, wire.OpObserve: takes(m.observe),
			wire.OpMove: takes(move)}}}
}

func hello() wire.Hello {
	h := wire.Hello{PID: os.Getpid()}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		h.Kernel = unix.ByteSliceToString(u.Release[:])
	}
	return h
}
