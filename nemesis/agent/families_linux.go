package agent

import (
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/observe/footprint"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/children"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/clock"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/covreader"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// newFamilies returns every family of faults. None changes the system before its first op.
func newFamilies() []op.Family { return familiesOf(&disks{processes: newProcesses()}) }

func newProcesses() *processes { return &processes{Table: procfs.Table{Self: os.Getpid()}} }

// familiesOf returns the families for the node with these disks.
func familiesOf(d *disks) []op.Family {
	p := d.processes
	m := &meter{disks: d, began: time.Now(), cpu: newCPUAccount(&p.Table)}
	m.received, m.sent, _ = network.Bytes() // each measurement reports the error
	measuring := op.Family{
		Ops: map[string]op.Handler{wire.OpUsage: m.usage, wire.OpObserve: op.Takes(m.observe),
			footprint.Op: op.Takes(m.footprint), cputime.Op: m.cpu.times}}
	covering := covreader.New(coverage.Dir, p.Living)
	twin := &second{processes: p}
	watcher := children.New(&p.Table, twin.wanted.Load)
	p.beforeEnd = func() { covering.Sample(); m.cpu.saveRoots(); watcher.Dismiss() }
	return slices.Concat([]op.Family{p.family(), twin.family(), watcher.Family()},
		network.Families(), []op.Family{clock.Family(&p.Table), d.family(), d.crashStates(), measuring,
			covering.Family()})
}

func hello() wire.Hello {
	h := wire.Hello{PID: os.Getpid()}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		h.Kernel = unix.ByteSliceToString(u.Release[:])
	}
	return h
}
