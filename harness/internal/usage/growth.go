package usage

import (
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	kib, mib = 1 << 10, 1 << 20
	// leastLeakTime is how long a leak must last, even if the recovery limit is shorter.
	leastLeakTime = 15 * time.Second
	// longestWatch is how long a slow leak may take to prove itself, unless the recovery limit needs
	// more.
	longestWatch = 90 * time.Second
	// slowestStep is the longest time between two steps of a leak for which a run waits.
	slowestStep = 5 * time.Second
	// catchUpRate is the traffic, in bytes per second, from which a node may be receiving data and not
	// only heartbeats.
	catchUpRate = 64 * kib
	// floodRate is a growth of files, in bytes per second, that no idle store needs.
	floodRate = 256 * kib
	// largeData is the size of data whose compaction may take longer than leastLeakTime.
	largeData = 16 * mib
	// smallHeap is the garbage that even a small program may have before its first collection.
	smallHeap = 16 * mib
	// sparePool is the number of file descriptors that pools of connections may gain.
	sparePool = 16
)

// Resource is something that a node can leak.
type Resource string

// The resources.
const (
	Disk        Resource = "disk use"
	Memory      Resource = "memory"
	Descriptors Resource = "file descriptors"
)

// resource has the rules for a [Resource].
type resource struct {
	name Resource
	// of returns the amount in a sample, or nil if it was not measured.
	of func(Sample) *int64
	// holdsData says that the amount is in bytes, and grows with the data that the node receives.
	holdsData bool
	// leastRate is the slowest growth per second that counts.
	leastRate float64
	// leastNote is the least growth that is worth a note. Status requests alone make garbage.
	leastNote float64
	// jump is a growth that is suspicious in the first moment without clients.
	jump float64
	// isOdd reports whether steady growth during recent, the end of work, is suspicious.
	isOdd func(work, recent series) bool
	// harmless returns how much a correct node may grow during idle.
	harmless func(work, idle series) float64
}

var resources = [...]resource{
	{name: Disk, of: func(s Sample) *int64 { return s.Disk },
		holdsData: true, leastRate: 8 * kib, jump: 32 * kib, harmless: harmlessDisk,
		isOdd: func(work, recent series) bool {
			return outgrowsTraffic(recent) ||
				recent.growth() > recent.received() && outgrowsStart(work, recent)
		}},
	{name: Memory, of: func(s Sample) *int64 { return &s.Memory },
		holdsData: true, leastRate: 64 * kib, jump: 512 * kib, harmless: harmlessMemory,
		leastNote: smallHeap / 4,
		isOdd: func(work, recent series) bool {
			return outgrowsTraffic(recent) && work.growth() > smallHeap/3 &&
				(outgrowsStart(work, recent) || work.growth() > max(smallHeap, work[0].amount))
		}},
	{name: Descriptors,
		of: func(s Sample) *int64 { return s.Descriptors }, leastRate: 0.2, jump: 2,
		harmless: func(_, _ series) float64 { return sparePool },
		isOdd:    func(work, _ series) bool { return work.growth() >= sparePool/2 }},
}

func outgrowsTraffic(s series) bool { return s.growth() > timesReceived*s.received() }

// outgrowsStart reports whether s grows much faster than the node did when clients began. The start
// is long enough to include one of the steps in which s grows.
func outgrowsStart(work, s series) bool {
	step, _ := s.pauses()
	return s.rate() > restlessFactor*work.head(step+time.Second/2).rate()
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

// harmlessMemory allows for garbage: a heap may return to its earlier peak, and then grow by its
// live data. A node that grew as fast from the start gets more room. Filling a heap that was
// already allocated, such as the young generation of a JVM, proves nothing.
func harmlessMemory(work, idle series) float64 {
	if idle.last().allocated-idle[0].allocated < (idle.growth()-smallHeap/2)/2 {
		return math.Inf(1)
	}
	first := work[0].amount
	garbage := max(smallHeap, min(work.peak(), first+timesReceived*work.received()))
	if !outgrowsStart(work, idle) {
		garbage = max(garbage, 4*first)
	}
	return garbage + max(work.peak()-idle[0].amount, 0)
}

// trend is the use of a resource by one node. The last point of work is the first point of idle.
type trend struct {
	resource
	work, idle series
}

// trends returns the resources that were measured while the node ran.
func trends(all []Sample) (found []trend) {
	for _, r := range resources {
		var s series
		working := 0
		for _, sample := range all {
			if amount := r.of(sample); amount != nil && sample.Memory > 0 {
				s = append(s, point{sample.Time, float64(*amount), float64(sample.Received),
					float64(sample.Allocated)})
				if !sample.Idle {
					working = len(s)
				}
			}
		}
		if working > 0 {
			found = append(found, trend{r, s[:working], s[working-1:]})
		}
	}
	return found
}

// steady returns the longest end of the idle time in which the resource grew steadily, if that
// lasts long enough for a note.
func (t trend) steady() (series, bool) {
	for s := t.idle; s.length() >= noteAfter; s = s[1:] {
		if s.isSteady(t.leastRate) {
			return s.kept(), true
		}
	}
	return nil, false
}

// allowance returns the growth during s that proves nothing.
func (t trend) allowance(s series) float64 {
	if t.holdsData && (s.growth() <= s.received() ||
		s.received() >= catchUpRate*s.seconds() && !outgrowsTraffic(s)) {
		return math.Inf(1) // the node may be catching up
	}
	return t.harmless(t.work, s)
}

// leak returns the growth that proves a leak, if there is one.
func (t trend) leak(limit time.Duration) (series, bool) {
	s, ok := t.steady()
	return s, ok && s.length() > max(limit, leastLeakTime) && s.growth() > t.allowance(s)
}

// patience returns how long to wait for the next step of a growth; 0 if nothing is suspicious. The
// first idle sample comes too soon to see a leak that grows in steps, so the end of the work counts
// too.
func (t trend) patience() time.Duration {
	isSuspicious := func(s series) bool { return s.isSteady(t.leastRate) && t.isOdd(t.work, s) }
	// A process grows after every restart, which says nothing about slow steps.
	if s := t.work.sinceDrop().tail(3 * slowestStep); s.growth() >= 2*t.jump {
		for _, recent := range []series{s.tail(s.length() / 2), s} {
			if isSuspicious(recent) {
				return min(recent.kept().stepTime(), slowestStep)
			}
		}
	}
	if isSuspicious(t.work.tail(3*time.Second)) || t.idle.growth() >= t.jump {
		return time.Second
	}
	return 0
}

// WatchLimit returns how long idle nodes are watched at most. limit is the recovery limit.
func WatchLimit(limit time.Duration) time.Duration { return max(longestWatch, 2*limit) }

// needsWatching reports whether samples after now may lead to a note or a leak.
func (t trend) needsWatching(now, limit time.Duration) bool {
	idle, patience := now-t.idle[0].time, t.patience()
	longest := WatchLimit(limit)
	if _, proved := t.leak(limit); proved || patience == 0 || idle >= longest {
		return false
	}
	if idle < patience {
		return true
	}
	window := max(patience+time.Second, idle/3)
	if now-t.idle.last().time >= window || t.idle.tail(window).rate() < t.leastRate/2 {
		return false // the node has exited, or the growth has stopped
	}
	return idle < noteAfter+2*patience ||
		limit > 0 && t.idle.rate()*longest.Seconds() > t.allowance(t.idle)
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

// Leak is a resource that an idle node keeps taking.
type Leak struct {
	Of Resource
	// Text is a clause whose subject is the node.
	Text string
}

// Leaks returns the resources of a node that grew steadily without clients, for longer than the
// recovery limit and until its last sample, by more than a correct node may need.
func Leaks(all []Sample, limit time.Duration) (leaks []Leak) {
	for _, t := range trends(all) {
		if s, ok := t.leak(limit); ok {
			leaks = append(leaks, Leak{t.name, t.describe(s)})
		}
	}
	return leaks
}

func mayLeak(all []Sample, now, limit time.Duration) bool {
	return slices.ContainsFunc(trends(all), func(t trend) bool { return t.needsWatching(now, limit) })
}
