package children

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/observe/childcrash"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

const (
	// scanInterval is the time between two scans for new and ended processes.
	scanInterval = 100 * time.Millisecond
	// renameEvery is the number of scans after which names are read again, since exec changes them.
	renameEvery = 10
)

// Watcher watches the processes of a pod while a [childcrash.Op] waits. Its methods may be called
// concurrently.
type Watcher struct {
	table      *procfs.Table
	secondRuns func() bool
	found      chan struct{} // wakes the op; holds one value
	hungUp     chan struct{} // closed when no response is wanted any more

	mu      sync.Mutex // guards the fields below
	known   map[int]*process
	crashes []childcrash.Crash // not yet reported
	scans   int
}

// process is a process that a scan has found.
type process struct {
	pidfd int
	name  string
	role  role
}

type role int

const (
	ignored role = iota // not the store's, or about to be killed; its children are ignored too
	first               // its end is the exit of the node, which the runtime reports
	child
)

// New returns a watcher for the processes of a table. secondRuns reports whether the agent has
// started a process of its own.
func New(table *procfs.Table, secondRuns func() bool) *Watcher {
	return &Watcher{table: table, secondRuns: secondRuns, known: map[int]*process{},
		found: make(chan struct{}, 1), hungUp: make(chan struct{})}
}

// Family returns the op of the watcher.
func (w *Watcher) Family() op.Family {
	return op.Family{Ops: map[string]op.Handler{childcrash.Op: w.await},
		HangUp: sync.OnceFunc(func() { close(w.hungUp) }), Close: w.close}
}

// Dismiss reports the crashes so far, and ignores the current processes from now on. It is called
// before they are ended: a child may abort when it loses its parent.
func (w *Watcher) Dismiss() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.scans > 0 {
		_ = w.scan() // the op reports an error that lasts
	}
	for _, p := range w.known {
		p.role = ignored
	}
	if len(w.crashes) > 0 && len(w.found) == 0 {
		w.found <- struct{}{}
	}
}

func (w *Watcher) await(ctx context.Context, _ json.RawMessage) (any, error) {
	if w.table.Self != 1 {
		return nil, wire.Errorf(wire.Unable, "the node has no process namespace of its own")
	}
	if err := checkKernel(); err != nil {
		return nil, wire.Errorf(wire.Unable, "%v", err)
	}
	for tick := time.Tick(scanInterval); ; {
		if crashes, err := w.take(); len(crashes) > 0 {
			return crashes, nil
		} else if err != nil {
			return nil, err
		}
		select {
		case <-tick:
		case <-w.found:
		case <-w.hungUp:
			return nil, errors.New("the harness has disconnected")
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// take returns the crashes since its last call.
func (w *Watcher) take() (crashes []childcrash.Crash, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	err = w.scan()
	crashes, w.crashes = w.crashes, nil
	return crashes, err
}

// scan adds new processes, and removes those that have ended. The caller holds mu.
func (w *Watcher) scan() error {
	w.scans++
	pids, err := procfs.IDs("/proc")
	if err != nil {
		return err
	}
	for pid, p := range w.known {
		w.check(pid, p, slices.Contains(pids, pid))
	}
	for _, pid := range pids {
		if err := w.add(pid); err != nil {
			return fmt.Errorf("watch process %d: %w", pid, err)
		}
	}
	return nil
}

// check notes whether a process has crashed, and removes it once /proc no longer lists it.
func (w *Watcher) check(pid int, p *process, listed bool) {
	if p.role == child {
		status, ended := exitStatus(pid, p.pidfd)
		if !ended {
			if w.scans%renameEvery == 0 {
				if st, err := procfs.ReadProcess(dirOf(pid)); err == nil {
					p.name = st.Name
				}
			}
			return
		}
		if signal := childcrash.Signal(strconv.Itoa(int(status.Signal()))); signal != "" {
			w.crashes = append(w.crashes, childcrash.Crash{PID: pid, Name: p.name, Signal: signal})
		}
		p.role = ignored
	}
	if !listed {
		_ = unix.Close(p.pidfd)
		delete(w.known, pid)
	}
}

// add begins to watch a process, unless it is known or has ended.
func (w *Watcher) add(pid int) error {
	if pid == w.table.Self || w.known[pid] != nil {
		return nil
	}
	st, err := procfs.ReadProcess(dirOf(pid))
	if err != nil {
		return unlessGone(err)
	}
	role, ok := w.roleOf(st)
	if !ok {
		return nil // the next scan knows its parent
	}
	pidfd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return unlessGone(err)
	}
	w.known[pid] = &process{pidfd: pidfd, name: st.Name, role: role}
	return nil
}

// roleOf returns the role of a new process, or false if its parent is not known.
func (w *Watcher) roleOf(st procfs.Stat) (role, bool) {
	gate, parent := w.table.Gate(), w.known[st.Parent]
	switch {
	case st.Parent == gate && (gate != 0 || !w.hasFirst()):
		return first, true
	case st.Parent == 0: // started from outside, such as the gate or a health check
		return ignored, true
	case st.Parent == w.table.Self && w.secondRuns():
		return ignored, true
	case st.Parent == w.table.Self: // a daemon
		return child, true
	case parent == nil || parent.role == ignored:
		return ignored, parent != nil
	}
	return child, true
}

func (w *Watcher) hasFirst() bool {
	for _, p := range w.known {
		if p.role == first {
			return true
		}
	}
	return false
}

func (w *Watcher) close() (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.known {
		err = errors.Join(err, unix.Close(p.pidfd))
	}
	clear(w.known)
	w.scans = 0
	return err
}
