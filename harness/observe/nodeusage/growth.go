package nodeusage

import (
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	kib, mib = 1 << 10, 1 << 20
	// minLeakTime is how long a leak must last, even if the recovery limit is shorter.
	minLeakTime = 15 * time.Second
	// longestWatch bounds the time for which an idle node is observed to confirm a slow leak. A long
	// recovery limit raises the bound; see [WatchLimit].
	longestWatch = 90 * time.Second
	// slowestStep is the longest time that a run waits for the next increase of a resource that grows
	// in steps.
	slowestStep = 5 * time.Second
	// catchUpRate is the traffic, in bytes per second, from which a node may be receiving data and
	// not only heartbeats.
	catchUpRate = 64 * kib
	// floodRate is a growth of files, in bytes per second, that no idle store needs.
	floodRate = 256 * kib
	// largeData is the size of data whose compaction may take longer than minLeakTime.
	largeData = 16 * mib
	// smallHeap is the garbage that even a small program may have before its first collection.
	smallHeap = 16 * mib
	// sparePool is the number of file descriptors that pools of connections may gain.
	sparePool = 16
)

// Resource is something that a node can leak.
type Resource string

// The resources that are checked for leaks.
const (
	Disk        Resource = "disk use"
	Memory      Resource = "memory"
	Descriptors Resource = "file descriptors"
)

// leakRules holds the thresholds that tell a leak of a [Resource] from normal growth. In the
// functions, work is the series while clients worked, and idle the series after they stopped.
type leakRules struct {
	name Resource
	// amountIn returns the amount in a sample, or nil if it was not measured.
	amountIn func(Sample) *int64
	// holdsData says that the amount is in bytes, and grows with the data that the node receives.
	holdsData bool
	// minRate is the slowest growth per second that counts.
	minRate float64
	// minNoteGrowth is the smallest growth that gets a note in the report. Even an idle node
	// allocates some memory, to respond to status requests.
	minNoteGrowth float64
	// suspiciousJump is the growth right after the clients stop that justifies further measurements.
	suspiciousJump float64
	// isSuspicious reports whether steady growth in recent, a suffix of work, may be a leak.
	isSuspicious func(work, recent series) bool
	// harmless returns how much a correct node may grow during idle.
	harmless func(work, idle series) float64
}

var resources = [...]leakRules{
	{name: Disk, amountIn: func(s Sample) *int64 { return s.Disk },
		holdsData: true, minRate: 8 * kib, suspiciousJump: 32 * kib, harmless: harmlessDisk,
		isSuspicious: func(work, recent series) bool {
			return outgrowsTraffic(recent) ||
				recent.growth() > recent.received() && outgrowsStart(work, recent)
		}},
	{name: Memory, amountIn: func(s Sample) *int64 { return &s.Memory },
		holdsData: true, minRate: 64 * kib, suspiciousJump: 512 * kib, harmless: harmlessMemory,
		minNoteGrowth: smallHeap / 4,
		isSuspicious: func(work, recent series) bool {
			return outgrowsTraffic(recent) && work.growth() > smallHeap/3 &&
				(outgrowsStart(work, recent) || work.growth() > max(smallHeap, work[0].amount))
		}},
	{name: Descriptors,
		amountIn: func(s Sample) *int64 { return s.Descriptors }, minRate: 0.2, suspiciousJump: 2,
		harmless:     func(_, _ series) float64 { return sparePool },
		isSuspicious: func(work, _ series) bool { return work.growth() >= sparePool/2 }},
}

// outgrowsTraffic reports whether s grew by much more than the node received over the network.
func outgrowsTraffic(s series) bool { return s.growth() > trafficFactor*s.received() }

// outgrowsStart reports whether s grows much faster than the beginning of work. If s grows in
// steps, the beginning is chosen long enough to include a step.
func outgrowsStart(work, s series) bool {
	step, _ := s.plateaus()
	return s.rate() > baselineFactor*work.head(step+time.Second/2).rate()
}

// harmlessDisk allows for a store that always writes a little, and for a compaction, which writes a
// copy of the data before it deletes anything.
func harmlessDisk(work, idle series) float64 {
	if idle.rate() < floodRate && !outgrowsStart(work, idle) {
		return math.Inf(1)
	}
	if data := min(work.last().amount, work.last().received); data >= largeData {
		return data
	}
	return 0
}

// harmlessMemory returns the growth that garbage may explain: a heap may return to its earlier
// peak, and then grow by the size of its live data. The allowance is larger for a node that has
// grown equally fast since its start. It is unlimited if the node only fills memory that was
// already allocated, such as the young generation of a JVM.
func harmlessMemory(work, idle series) float64 {
	if idle.last().allocated-idle[0].allocated < (idle.growth()-smallHeap/2)/2 {
		return math.Inf(1)
	}
	first := work[0].amount
	garbage := max(smallHeap, min(work.peak(), first+trafficFactor*work.received()))
	if !outgrowsStart(work, idle) {
		garbage = max(garbage, 4*first)
	}
	return garbage + max(work.peak()-idle[0].amount, 0)
}

// trend is the use of a resource by one node. The last point of work is the first point of idle.
type trend struct {
	leakRules
	work, idle series
}

// trends returns the resources that were measured while the node ran.
func trends(samples []Sample) (found []trend) {
	for _, r := range resources {
		var s series
		workPoints := 0
		for _, sample := range samples {
			if amount := r.amountIn(sample); amount != nil && sample.Memory > 0 {
				s = append(s, point{sample.Time, sample.Waited, float64(*amount), float64(sample.Received),
					float64(sample.Allocated)})
				if !sample.Idle {
					workPoints = len(s)
				}
			}
		}
		if workPoints > 0 {
			found = append(found, trend{r, s[:workPoints], s[workPoints-1:]})
		}
	}
	return found
}

// steadyGrowth returns the longest suffix of t.idle in which the resource grew steadily. It returns
// false if no such suffix lasts for noteAfter.
func (t trend) steadyGrowth() (series, bool) {
	for s := t.idle; s.length() >= noteAfter; s = s[1:] {
		if s.isSteady(t.minRate) {
			return s.retained(), true
		}
	}
	return nil, false
}

// allowance returns the growth during s that proves nothing.
func (t trend) allowance(s series) float64 {
	receivesBacklog := func() bool {
		return s.received() >= catchUpRate*s.seconds() && !outgrowsTraffic(s)
	}
	if t.holdsData && (s.growth() <= s.received() || receivesBacklog()) {
		return math.Inf(1) // the node may be catching up
	}
	return t.harmless(t.work, s)
}

// leak returns the growth that proves a leak, if there is one. On a busy machine, a node needs
// longer to finish the work that clients have left, so its waits for a CPU do not count.
func (t trend) leak(limit time.Duration) (series, bool) {
	s, ok := t.steadyGrowth()
	return s, ok && s.runnableTime() > max(limit, minLeakTime) && s.growth() > t.allowance(s)
}

// stepTimeout returns how long to wait for the next increase of the resource, or 0 if nothing
// suggests a leak. It also examines the end of the work, since the first idle sample comes too soon
// to show a leak that grows in steps.
func (t trend) stepTimeout() time.Duration {
	isSuspicious := func(s series) bool { return s.isSteady(t.minRate) && t.isSuspicious(t.work, s) }
	// Only the time since the last drop counts, since every process grows after a restart.
	if s := t.work.sinceDrop().tail(3 * slowestStep); s.growth() >= 2*t.suspiciousJump {
		for _, recent := range []series{s.tail(s.length() / 2), s} {
			if isSuspicious(recent) {
				return min(recent.retained().stepTime(), slowestStep)
			}
		}
	}
	if isSuspicious(t.work.tail(3*time.Second)) || t.idle.growth() >= t.suspiciousJump {
		return time.Second
	}
	return 0
}

// WatchLimit returns how long idle nodes are watched at most. limit is the recovery limit.
func WatchLimit(limit time.Duration) time.Duration { return max(longestWatch, 2*limit) }

// needsWatching reports whether samples after now may lead to a note or a leak.
func (t trend) needsWatching(now, limit time.Duration) bool {
	idleTime, timeout := now-t.idle[0].time, t.stepTimeout()
	maxWatch := WatchLimit(limit)
	if _, proved := t.leak(limit); proved || timeout == 0 || idleTime >= maxWatch {
		return false
	}
	if idleTime < timeout {
		return true
	}
	window := max(timeout+time.Second, idleTime/3)
	if now-t.idle.last().time >= window || t.idle.tail(window).rate() < t.minRate/2 {
		return false // the node has exited, or the growth has stopped
	}
	return idleTime < noteAfter+2*timeout ||
		limit > 0 && t.idle.rate()*maxWatch.Seconds() > t.allowance(t.idle)
}

// describe returns a clause about the growth s, whose subject is the node.
func (t trend) describe(s series) string {
	amount := func(n float64) string {
		switch {
		case !t.holdsData:
			return fmt.Sprintf("%.0f", n)
		case n < 10*mib:
			return fmt.Sprintf("%.0f KiB", n/kib)
		}
		return fmt.Sprintf("%.0f MiB", n/mib)
	}
	change := "from " + amount(s[0].amount)
	if s.growth() < s[0].amount/10 { // rounding could hide the growth
		change = "by " + amount(s.growth())
	}
	return fmt.Sprintf("increased its %s %s to %s in %.0f s, with no faults or client load",
		t.name, change, amount(s.last().amount), s.seconds())
}

// Leak is a resource whose use keeps growing on an idle node.
type Leak struct {
	Of Resource
	// Text is a clause whose subject is the node.
	Text string
}

// Leaks returns the resources of a node that grew steadily without clients, for longer than the
// recovery limit and until its last sample, by more than a correct node may need.
func Leaks(samples []Sample, limit time.Duration) (leaks []Leak) {
	for _, t := range trends(samples) {
		if s, ok := t.leak(limit); ok {
			leaks = append(leaks, Leak{t.name, t.describe(s)})
		}
	}
	return leaks
}

func mayLeak(samples []Sample, now, limit time.Duration) bool {
	return slices.ContainsFunc(trends(samples),
		func(t trend) bool { return t.needsWatching(now, limit) })
}
