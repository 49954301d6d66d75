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
// The kernel adds the time of a process to the parent that reaps it, so even the shortest process
// counts. Only the time of a root, a process whose parent is outside the pod, must be read before
// it ends. In a reused container the root is the gate, which stays alive. Elsewhere it is the
// node's first process, which is read with each usage sample and before it is killed.
type cpuAccount struct {
	processes *procfs.Table
	before    cputime.Times // the reading when the run began

	mu    sync.Mutex                   // guards roots
	roots map[procfs.Key]time.Duration // including those that have ended
}

func newCPUAccount(processes *procfs.Table) *cpuAccount {
	a := &cpuAccount{processes: processes, roots: map[procfs.Key]time.Duration{}}
	a.before, _ = a.read() // each measurement reports the error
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
		cputime.Nodes:  reaped + a.sum(all) - a.before[cputime.Nodes],
		cputime.Agents: self - a.before[cputime.Agents],
	}, nil
}

// saveRoots reads the time of roots that may end.
func (a *cpuAccount) saveRoots() {
	if a.processes.Gate() == 0 {
		_, _ = a.read() // each measurement reports the error
	}
}

// sum returns the time of the processes, of those that they have reaped, and of earlier roots.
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
