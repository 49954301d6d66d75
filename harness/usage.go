package harness

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

const (
	// usageInterval is the time between two measurements of a node.
	usageInterval = time.Second
	// wakeInterval is how often raftcheck checks whether it is scheduled on time. On a machine that
	// is merely busy, it wakes up less than wakeInterval late.
	wakeInterval = 250 * time.Millisecond
	// firstIdleWait is the time from the last operation to the first sample of the idle nodes. If a
	// node is still busy then, or may be leaking, the measurements go on every usageInterval.
	firstIdleWait = 100 * time.Millisecond
)

// usageMeter measures the resource usage of the nodes, and writes the samples to [Test.Usage].
type usageMeter struct {
	run   *run
	hosts map[sut.NodeID]cluster.Pod

	// recordWait records that a node was [history.Starved] or [timeline.Busy] between two samples. If
	// raftcheck itself was starved, id is empty.
	recordWait func(ctx context.Context, f string, id sut.NodeID, from, to nodeusage.Sample)
	// watchesSelf turns [usageMeter.watchSelf] on.
	watchesSelf bool

	mu      sync.Mutex // guards the fields below
	enc     *json.Encoder
	samples map[sut.NodeID][]nodeusage.Sample
	load    nodeusage.Load
}

// newUsageMeter finds the nodes that can be measured, spares included. There may be none.
func (r *run) newUsageMeter() *usageMeter {
	m := &usageMeter{run: r, hosts: map[sut.NodeID]cluster.Pod{}}
	if r.Usage == nil || !rights.On(r.Runtime.Name()).RealLoad {
		return m
	}
	m.enc = json.NewEncoder(r.Usage)
	for _, n := range cluster.AllNodes(r.cluster) {
		if h, ok := r.cluster.Host(n.ID).(cluster.Pod); ok {
			m.hosts[n.ID] = h
		}
	}
	return m
}

// start measures each node once in usageInterval, independently of the others. The function that it
// returns stops the measurements.
func (m *usageMeter) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	m.load = nodeusage.Load{}
	var wg sync.WaitGroup
	if m.watchesSelf {
		wg.Go(func() { m.watchSelf(ctx) })
	}
	for id := range m.hosts {
		wg.Go(func() {
			ticker := time.NewTicker(usageInterval)
			defer ticker.Stop()
			var last nodeusage.Sample
			for ctx.Err() == nil {
				current, ok := m.measure(ctx, id, false)
				if m.isStarved(last, current) {
					m.recordWait(ctx, history.Starved, id, last, current)
				} else if ok && last.Node != "" && nodeusage.Occupied(last, current) {
					m.recordWait(ctx, timeline.Busy, id, last, current)
				}
				if ok {
					last = current
				}
				select {
				case <-ctx.Done():
				case <-ticker.C:
				}
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

// isStarved reports whether a node was starved between two samples. A sample is zero if the node
// could not be measured.
func (m *usageMeter) isStarved(last, current nodeusage.Sample) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if last.Node == "" || current.Node == "" {
		delete(m.load, last.Node)
		return false
	}
	return m.load.Starved(last, current)
}

// watchSelf records the periods in which raftcheck itself was scheduled late. The machine was then
// too busy for response times to be meaningful.
func (m *usageMeter) watchSelf(ctx context.Context) {
	last := wakeDelays{nodeusage.Sample{Time: m.run.now()}}
	for current := last; ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-time.After(wakeInterval):
		}
		current.recordWakeUp(m.run.now())
		if current.Time-last.Time < usageInterval {
			continue
		}
		if nodeusage.Starved(last.Sample, current.Sample) {
			m.recordWait(ctx, history.Starved, "", last.Sample, current.Sample)
		}
		last = current
	}
}

// wakeDelays sums the scheduling delays of a goroutine that sleeps for wakeInterval at a time.
type wakeDelays struct{ nodeusage.Sample }

func (d *wakeDelays) recordWakeUp(now time.Duration) {
	d.Waited += max(now-d.Time-wakeInterval, 0)
	d.Time = now
}

// measure takes one sample of a node. It reports false if the node does not respond.
func (m *usageMeter) measure(ctx context.Context, id sut.NodeID, idle bool) (s nodeusage.Sample,
	ok bool) {
	ctx, cancel := context.WithTimeout(ctx, usageInterval)
	defer cancel()
	u, err := m.hosts[id].Usage(ctx)
	if err != nil {
		m.run.Log.Debug("measure a node", "node", id, "error", err)
		return s, false
	}
	s = nodeusage.Sample{
		Time: m.run.now(), Node: string(id), Idle: idle, CPU: u.CPU, Waited: u.Waited,
		Machine: u.Processors, Memory: int64(u.Memory), Allocated: int64(u.Allocated),
		Disk: signed(u.Disk), Descriptors: signed(u.Descriptors),
		Written: signed(u.Written), Syncs: signed(u.Syncs), DiskBusy: u.DiskBusy,
		Received: int64(u.Received), Sent: int64(u.Sent),
	}
	if log, err := os.Stat(m.run.logPath(id)); err == nil {
		s.Logged = log.Size()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.samples == nil {
		m.samples = map[sut.NodeID][]nodeusage.Sample{}
	}
	m.samples[id] = append(m.samples[id], s)
	if err := m.enc.Encode(s); err != nil {
		m.run.Log.Warn("cannot record the resource usage of a node", "node", id, "error", err)
	}
	return s, true
}

func signed(n *uint64) *int64 {
	if n == nil {
		return nil
	}
	return new(int64(*n))
}

// watchIdle measures the nodes after the last operation, for as long as that may lead to a finding
// or a note; see [nodeusage.NeedsWatching].
func (m *usageMeter) watchIdle(ctx context.Context) {
	m.measureAll(ctx, false)
	limit := m.run.times().RecoveryLimit
	for wait, keepWatching := firstIdleWait, len(m.hosts) > 0; keepWatching; wait = usageInterval {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		m.measureAll(ctx, true)
		var busy []string
		for id, samples := range m.samples {
			if nodeusage.NeedsWatching(samples, m.run.now(), limit) {
				busy = append(busy, string(id))
			}
		}
		if keepWatching = len(busy) > 0; keepWatching {
			slices.Sort(busy)
			m.run.Stopwatch.Doing(timing.Waiting(nodeusage.WatchLimit(limit),
				"the resource usage of "+strings.Join(busy, ", ")+" to settle"))
		}
	}
}

// measureAll measures all nodes at once. The result lacks nodes that did not respond.
func (m *usageMeter) measureAll(ctx context.Context, idle bool) map[sut.NodeID]nodeusage.Sample {
	samples := map[sut.NodeID]nodeusage.Sample{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for id := range m.hosts {
		wg.Go(func() {
			if s, ok := m.measure(ctx, id, idle); ok {
				mu.Lock()
				defer mu.Unlock()
				samples[id] = s
			}
		})
	}
	wg.Wait()
	return samples
}
