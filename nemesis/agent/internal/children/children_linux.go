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

	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

const (
	// scanInterval is the time between two scans for new and ended processes.
	scanInterval = 100 * time.Millisecond
	// scansPerNameRefresh is the number of scans after which names are read again, since exec changes
	// them.
	scansPerNameRefresh = 10
)

// Watcher detects crashes of a node's child processes. It scans /proc while a [childcrash.Op]
// request is pending. Its methods may be called concurrently.
type Watcher struct {
	table            *procfs.Table
	hasSecondProcess func() bool
	crashFound       chan struct{} // wakes await; has capacity 1
	hungUp           chan struct{} // closed when the harness has disconnected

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

// role determines whether the crash of a process is reported.
type role int

const (
	// roleIgnored is a process that does not belong to the store, or is about to be killed. Its
	// children are ignored too.
	roleIgnored role = iota
	roleMain         // the node's first process, whose exit the runtime reports
	roleChild        // any other process of the node; the watcher reports its crash
)

// New returns a watcher for the processes in table. hasSecondProcess reports whether the agent is
// running a second instance of the node's program, which must not be watched.
func New(table *procfs.Table, hasSecondProcess func() bool) *Watcher {
	return &Watcher{table: table, hasSecondProcess: hasSecondProcess, known: map[int]*process{},
		crashFound: make(chan struct{}, 1), hungUp: make(chan struct{})}
}

// Family returns the op of the watcher.
func (w *Watcher) Family() op.Family {
	return op.Family{Ops: map[string]op.Handler{childcrash.Op: w.await},
		HangUp: sync.OnceFunc(func() { close(w.hungUp) }), Close: w.close}
}

// IgnoreCurrent reports the crashes so far, and ignores the current processes from now on. Call it
// before the node is killed: a child may abort when it loses its parent, which is not a bug.
func (w *Watcher) IgnoreCurrent() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.scans > 0 {
		_ = w.scan() // await reports the error if it persists
	}
	for _, p := range w.known {
		p.role = roleIgnored
	}
	if len(w.crashes) > 0 && len(w.crashFound) == 0 {
		w.crashFound <- struct{}{}
	}
}

// await handles [childcrash.Op]: it waits for at least one crash, and returns the new crashes.
func (w *Watcher) await(ctx context.Context, _ json.RawMessage) (any, error) {
	if w.table.Self != 1 {
		return nil, wire.Errorf(wire.Unable, "the node has no process namespace of its own")
	}
	if err := checkKernel(); err != nil {
		return nil, wire.Errorf(wire.Unable, "%v", err)
	}
	for tick := time.Tick(scanInterval); ; {
		if crashes, err := w.takeCrashes(); len(crashes) > 0 {
			return crashes, nil
		} else if err != nil {
			return nil, err
		}
		select {
		case <-tick:
		case <-w.crashFound:
		case <-w.hungUp:
			return nil, errors.New("the harness has disconnected")
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// takeCrashes returns the crashes since its last call.
func (w *Watcher) takeCrashes() (crashes []childcrash.Crash, err error) {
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
	if p.role == roleChild {
		status, ended := exitStatus(pid, p.pidfd)
		if !ended {
			if w.scans%scansPerNameRefresh == 0 {
				if st, err := procfs.ReadProcess(procDir(pid)); err == nil {
					p.name = st.Name
				}
			}
			return
		}
		if signal := childcrash.Signal(strconv.Itoa(int(status.Signal()))); signal != "" {
			w.crashes = append(w.crashes, childcrash.Crash{PID: pid, Name: p.name, Signal: signal})
		}
		p.role = roleIgnored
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
	st, err := procfs.ReadProcess(procDir(pid))
	if err != nil {
		return ignoreGone(err)
	}
	role, ok := w.roleOf(st)
	if !ok {
		return nil // the next scan knows its parent
	}
	pidfd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return ignoreGone(err)
	}
	w.known[pid] = &process{pidfd: pidfd, name: st.Name, role: role}
	return nil
}

// roleOf returns the role of a new process, or false if its parent is not known.
func (w *Watcher) roleOf(st procfs.Stat) (role, bool) {
	launcherPID, parent := w.table.Launcher(), w.known[st.Parent]
	switch {
	case st.Parent == launcherPID && (launcherPID != 0 || !w.hasMainProcess()):
		return roleMain, true
	case st.Parent == 0: // started from outside, such as the launcher or a health check
		return roleIgnored, true
	case st.Parent == w.table.Self && w.hasSecondProcess():
		return roleIgnored, true
	case st.Parent == w.table.Self: // an orphan that the agent has adopted, such as a daemon
		return roleChild, true
	case parent == nil || parent.role == roleIgnored:
		return roleIgnored, parent != nil
	}
	return roleChild, true
}

func (w *Watcher) hasMainProcess() bool {
	for _, p := range w.known {
		if p.role == roleMain {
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
