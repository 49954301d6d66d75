package agent

import (
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/children"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/clock"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/covreader"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

// newFamilies returns every family of faults. None changes the system before its first op.
func newFamilies() []op.Family { return familiesOf(&disks{processes: newProcesses()}) }

func newProcesses() *processes { return &processes{Table: procfs.Table{Self: os.Getpid()}} }

// familiesOf returns every family of ops for the node that d belongs to.
func familiesOf(d *disks) []op.Family {
	p := d.processes
	m := &meter{disks: d, began: time.Now(), cpu: newCPUAccount(&p.Table)}
	// An error is ignored here, because every later measurement reports it.
	m.receivedBefore, m.sentBefore, _ = network.Bytes()
	measurements := op.Family{
		Ops: map[string]op.Handler{wire.OpUsage: m.usage, wire.OpObserve: op.WithArgs(m.observe),
			footprint.Op: op.WithArgs(m.footprint), cputime.Op: m.cpu.times}}
	collector := covreader.New(coverage.Dir, p.Living)
	second := &secondProcess{processes: p}
	logs := &logFiles{living: p.Living, backing: d.backing, isShared: second.active.Load,
		ends: map[string]*logfile.Position{}}
	second.afterStop = logs.skip
	watcher := children.New(&p.Table, second.active.Load)
	p.beforeKill = func() { // collect the data that would be lost with the processes
		collector.Sample()
		m.cpu.saveRoots()
		watcher.IgnoreCurrent()
	}
	return slices.Concat([]op.Family{p.family(), p.actionFamily(), second.family(), watcher.Family()},
		network.Families(), []op.Family{clock.Family(&p.Table), d.family(), d.crashStateFamily(),
			measurements, collector.Family(), logs.family()})
}

// hello returns the platform-specific part of the reply to a ping.
func hello() wire.Hello {
	h := wire.Hello{PID: os.Getpid()}
	var u unix.Utsname
	if unix.Uname(&u) == nil {
		h.Kernel = unix.ByteSliceToString(u.Release[:])
	}
	return h
}
