package timeline

import (
	"slices"
	"time"
)

// WaitedForDisk reports whether a node waited between from and to for the file system with which
// raftcheck injects disk faults.
func (t *Timeline) WaitedForDisk(from, to time.Duration) bool {
	return slices.ContainsFunc(t.waits, func(o Observation) bool {
		return o.Disk && from < o.Op.Time && o.Op.Time-o.For < to
	})
}

// MachineWait returns how long the cluster waited for a CPU or a disk between from and to. Slowness
// during that time is not the store's fault. Where the waits of several nodes overlap, the longest
// counts, since a request passes through several nodes.
func (t *Timeline) MachineWait(from, to time.Duration) (sum time.Duration) {
	var bounds []time.Duration
	for _, o := range t.waits {
		bounds = append(bounds, min(max(o.Op.Time-o.For, from), to), min(max(o.Op.Time, from), to))
	}
	slices.Sort(bounds)
	bounds = slices.Compact(bounds)
	maxWait := make([]time.Duration, len(bounds)) // from each bound to the next
	for _, o := range t.waits {
		i, _ := slices.BinarySearch(bounds, o.Op.Time-o.For)
		for ; i+1 < len(bounds) && bounds[i+1] <= o.Op.Time; i++ {
			// Waited exceeds For if the wait began before the observed period, so cap the share at 1.
			share := min(float64(o.Waited)/float64(o.For), 1)
			maxWait[i] = max(maxWait[i], time.Duration(share*float64(bounds[i+1]-bounds[i])))
		}
	}
	for _, waited := range maxWait {
		sum += waited
	}
	return sum
}

// BusyTime returns for how much of s some node was [Busy] or starved.
func (t *Timeline) BusyTime(s Interval) time.Duration {
	var busy []Interval
	for _, o := range t.busy {
		busy = append(busy, Interval{o.Op.Time - o.For, o.Op.Time})
	}
	sum := s.Length()
	for _, idle := range s.Without(busy) {
		sum -= idle.Length()
	}
	return sum
}

// machineWaits returns the observations in which nodes waited because of outside load. It drops the
// [Busy] observations in which a node mostly waited: outside load would have been recorded as
// starvation, so that node competed with the other nodes, as in a livelock.
func machineWaits(busy []Observation) []Observation {
	return slices.DeleteFunc(slices.Clone(busy), func(o Observation) bool {
		return o.Op.F == Busy && o.Waited >= o.For/2
	})
}
