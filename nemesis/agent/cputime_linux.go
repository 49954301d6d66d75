package agent

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// cpuAccount measures the CPU time that a pod uses for a run.
//
// When a parent reaps a child, the kernel adds the child's CPU time to the parent's, so even
// short-lived processes are counted. The exception is a root process, whose parent is outside the
// pod: its time is lost unless it is read before the process exits.
//
// In a reused container the root process is the launcher, which never exits. Otherwise it is the
// node's first process, whose time is read with each usage sample and before each kill.
type cpuAccount struct {
	processes *procfs.Table
	atStart   cputime.Times // the reading when the run began

	mu    sync.Mutex                   // guards roots
	roots map[procfs.Key]time.Duration // CPU time of each root process, living or not
}

func newCPUAccount(processes *procfs.Table) *cpuAccount {
	a := &cpuAccount{processes: processes, roots: map[procfs.Key]time.Duration{}}
	a.atStart, _ = a.read() // a lasting error is reported by times
	return a
}

// times handles [cputime.Op].
func (a *cpuAccount) times(context.Context, json.RawMessage) (any, error) { return a.read() }

func (a *cpuAccount) read() (cputime.Times, error) {
	reaped := cputime.Reaped() // first, so that no orphan counts twice
	all, err := procfs.List(a.processes.Self)
	if err != nil {
		return nil, err
	}
	self, _ := cputime.Self()
	return cputime.Times{
		cputime.Nodes:  reaped + a.sum(all) - a.atStart[cputime.Nodes],
		cputime.Agents: self - a.atStart[cputime.Agents],
	}, nil
}

// saveRoots records the CPU time of the root processes, in case they exit before the next read.
func (a *cpuAccount) saveRoots() {
	if a.processes.Launcher() == 0 {
		_, _ = a.read() // a lasting error is reported by times
	}
}

// sum returns the total CPU time of the given processes, their reaped children, and the root
// processes that have exited.
func (a *cpuAccount) sum(all []procfs.Stat) (sum time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, st := range all {
		used := max(st.CPU, procfs.ExactCPU([]procfs.Stat{st})) + st.Reaped
		if st.Parent == 0 {
			a.roots[st.Key()] = max(a.roots[st.Key()], used)
		} else {
			sum += used
		}
	}
	for _, used := range a.roots {
		sum += used
	}
	return sum
}
