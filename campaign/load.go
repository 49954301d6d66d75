package campaign

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/provision"
)

// measureInterval is the time between two measurements of the machine's load.
const measureInterval = 2 * time.Second

// Loads are shares of the CPU time.
const (
	// fullLoad is the load at which the number of concurrent runs is reduced.
	fullLoad = 0.97
	// highLoad is the load at or above which no run is added.
	highLoad = 0.9
	// plannedLoad is the highest expected load at which another run is added. It is above 1, since
	// runs often wait, and a run that ends leaves a gap.
	plannedLoad = 1.2
)

// loadGauge measures how busy the CPUs are that runs can use: those of the affinity mask, and the
// share of them that each CPU quota allows. It also measures the memory that is left.
type loadGauge struct {
	cpus   float64
	quotas []cgroup.Quota
	// remoteCPUs is the number of CPUs of a Docker engine on another machine; 0 until a run has
	// reported one.
	remoteCPUs atomic.Int64
	// pool has the containers that runs reuse; nil for none.
	pool   atomic.Pointer[provision.Machine]
	growth poolGrowth
	memory memoryGauge
	// booting counts the runs whose clients have not begun to work.
	booting atomic.Int64

	// The last reading.
	readAt    time.Time
	machine   cpuTimes
	quotaUsed []time.Duration // of each quota
}

// cpuTimes is the time that CPUs were busy and idle, in any unit.
type cpuTimes struct{ busy, idle float64 }

func (t cpuTimes) load() float64 { return t.busy / (t.busy + t.idle) }

func newLoadGauge() *loadGauge {
	quotas := cgroup.Quotas()
	return &loadGauge{cpus: cgroup.CPUs(), quotas: quotas,
		quotaUsed: make([]time.Duration, len(quotas))}
}

// watch calls do, and keeps g.booting and g.remoteCPUs up to date by the events of the run.
func (g *loadGauge) watch(
	ctx context.Context, q run.Request, do func(context.Context, run.Request) run.Result,
) run.Result {
	g.pool.Store(q.Machine)
	g.booting.Add(1)
	markBooted := sync.OnceFunc(func() { g.booting.Add(-1) })
	defer markBooted()
	q.Watch = q.Watch.And(func(e run.Event) {
		switch {
		case e.RemoteCPUs > 0:
			g.remoteCPUs.Store(int64(e.RemoteCPUs))
		case e.Progress != nil:
			markBooted()
		}
	})
	return do(ctx, q)
}

// capacity returns how many runs fit on the machine, given the number of runs that have kept it
// busy since the last measurement. The load of other programs is attributed to the runs, so a
// campaign gives way to other programs. The result is at most runs+1, since a new cluster takes
// time to reach its full load. For the same reason no run is added while more clusters are booting
// than there are CPUs.
//
// The load of a remote engine cannot be measured. It gets a cluster for each CPU, which is about
// what the short runs of a search take in containers.
func (g *loadGauge) capacity(runs int) int {
	if cpus := int(g.remoteCPUs.Load()); cpus > 0 {
		return min(cpus, runs+1)
	}
	now, machine := time.Now(), readCPUTimes()
	all := []cpuTimes{{machine.busy - g.machine.busy, machine.idle - g.machine.idle}}
	for i, q := range g.quotas {
		used := q.Used()
		all = append(all, timesOfQuota(q.CPUs, used-g.quotaUsed[i], now.Sub(g.readAt)))
		g.quotaUsed[i] = used
	}
	t := busiest(all)
	var idle time.Duration
	if !g.readAt.IsZero() && t.busy > 0 {
		idle = time.Duration((1 - t.load()) * g.cpus * float64(now.Sub(g.readAt)))
	}
	g.readAt, g.machine = now, machine
	maxRuns, booting := capacityFor(runs, t.busy, t.idle), int(g.booting.Load())
	if float64(booting) > g.cpus {
		maxRuns = min(maxRuns, runs)
	}
	if available, ok := cgroup.AvailableMemory(); ok {
		maxRuns = min(maxRuns, g.memory.capacity(runs, booting, available))
	}
	if size, cost := g.pool.Load().PoolSize(); !g.growth.allows(runs, size, idle, cost) {
		return min(maxRuns, max(size, runs))
	}
	return maxRuns
}

// poolGrowth decides when a pool gets the containers for one more cluster. Creating them takes so
// much CPU time that a brief idle period does not justify it.
type poolGrowth struct {
	size int           // of the pool at the last measurement
	idle time.Duration // the CPU time that was idle while all of a pool of that size was in use
}

// allows reports whether a pool with containers for size clusters may grow. It accumulates the idle
// CPU time of the periods in which runs occupied the whole pool, and allows growth once the total
// reaches cost, the CPU time to create one more cluster.
func (g *poolGrowth) allows(runs, size int, idle, cost time.Duration) bool {
	if size != g.size {
		*g = poolGrowth{size: size}
	}
	if runs >= size {
		g.idle += idle
	}
	return g.idle >= cost
}

// timesOfQuota returns the busy and idle time of a quota of cpus CPUs, given the CPU time used
// during period.
func timesOfQuota(cpus float64, used, period time.Duration) cpuTimes {
	return cpuTimes{used.Seconds(), cpus*period.Seconds() - used.Seconds()}
}

// busiest returns the times with the highest load. Times that are not known have the lowest.
func busiest(all []cpuTimes) cpuTimes {
	return slices.MaxFunc(all, func(a, b cpuTimes) int { return cmp.Compare(a.load(), b.load()) })
}

// capacityFor is [loadGauge.capacity] for the given busy and idle times.
func capacityFor(runs int, busy, idle float64) int {
	switch load := busy / (busy + idle); {
	case busy <= 0 || runs == 0:
		return runs + 1
	case load >= fullLoad:
		return max(1, runs-1)
	case load < highLoad && load*float64(runs+1) < plannedLoad*float64(runs):
		return runs + 1
	}
	return runs
}

// readCPUTimes reads the seconds of this process's CPUs since the machine started. If the system
// does not provide them, they are zero, and any number of runs fits.
func readCPUTimes() cpuTimes {
	all, _ := cpu.Times(true)
	return sumCPUTimes(all, allowedCPUs())
}

// sumCPUTimes adds up the times of the allowed CPUs, or of all if allowed is nil.
func sumCPUTimes(all []cpu.TimesStat, allowed []int) (t cpuTimes) {
	// LXCFS shows a container only its own CPUs, and numbers them from 0.
	wantsAll := allowed == nil || len(all) <= len(allowed)
	for _, c := range all {
		n, _ := strconv.Atoi(strings.TrimPrefix(c.CPU, "cpu")) // Linux names them so
		if wantsAll || slices.Contains(allowed, n) {
			t.busy += c.User + c.Nice + c.System + c.Irq + c.Softirq + c.Steal
			t.idle += c.Idle + c.Iowait
		}
	}
	return t
}
