package timeline

import (
	"slices"
	"time"
)

// WaitedForDisk reports whether a part of [Timeline.MachineWait] was for raftcheck's disk.
func (t *Timeline) WaitedForDisk(from, to time.Duration) bool {
	return slices.ContainsFunc(t.waits, func(s Observation) bool {
		return s.Disk && from < s.Op.Time && s.Op.Time-s.For < to
	})
}

// MachineWait returns how long the cluster waited for the machine between from and to. Slowness
// during that time is not the store's fault. At each moment the node that waited most counts, since
// a request passes through several.
func (t *Timeline) MachineWait(from, to time.Duration) (sum time.Duration) {
	var cuts []time.Duration
	for _, s := range t.waits {
		cuts = append(cuts, min(max(s.Op.Time-s.For, from), to), min(max(s.Op.Time, from), to))
	}
	slices.Sort(cuts)
	cuts = slices.Compact(cuts)
	most := make([]time.Duration, len(cuts)) // from each cut to the next
	for _, s := range t.waits {
		i, _ := slices.BinarySearch(cuts, s.Op.Time-s.For)
		for ; i+1 < len(cuts) && cuts[i+1] <= s.Op.Time; i++ {
			share := min(float64(s.Waited)/float64(s.For), 1) // it may have waited since before
			most[i] = max(most[i], time.Duration(share*float64(cuts[i+1]-cuts[i])))
		}
	}
	for _, waited := range most {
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

// machineWaits returns the observations in which nodes waited through no fault of their own. A node
// that waited most of the time without being starved waited for the other nodes, as in a livelock.
func machineWaits(busy []Observation) []Observation {
	return slices.DeleteFunc(slices.Clone(busy), func(o Observation) bool {
		return o.Op.F == Busy && o.Waited >= o.For/2
	})
}
