package nodeusage

import (
	"slices"
	"time"
)

// point is the amount of a resource that a node holds, with [Sample.Received] and
// [Sample.Allocated].
type point struct {
	time, waited                time.Duration
	amount, received, allocated float64
}

// series is a list of points in the order of time. It is never empty.
type series []point

func (s series) last() point           { return s[len(s)-1] }
func (s series) length() time.Duration { return s.last().time - s[0].time }
func (s series) growth() float64       { return s.last().amount - s[0].amount }
func (s series) received() float64     { return s.last().received - s[0].received }
func (s series) seconds() float64      { return max(s.length().Seconds(), 1e-3) }
func (s series) rate() float64         { return s.growth() / s.seconds() }

func (s series) peak() (most float64) {
	for _, p := range s {
		most = max(most, p.amount)
	}
	return most
}

// head returns the shortest prefix of s that lasts for d, or all of s.
func (s series) head(d time.Duration) series {
	n := 1
	for n < len(s) && s[:n].length() < d {
		n++
	}
	return s[:n]
}

// tail returns the shortest suffix of s that lasts for d, or all of s.
func (s series) tail(d time.Duration) series {
	i := len(s) - 1
	for i > 0 && s[i:].length() < d {
		i--
	}
	return s[i:]
}

// retained returns s with each amount lowered to the minimum of all later amounts. That removes
// what a garbage collection or a compaction later released, so the result never decreases.
func (s series) retained() series {
	s = slices.Clone(s)
	for i := len(s) - 2; i >= 0; i-- {
		s[i].amount = min(s[i].amount, s[i+1].amount)
	}
	return s
}

// runnableTime returns the length of s without the time in which the node waited for a CPU.
func (s series) runnableTime() time.Duration { return s.length() - (s.last().waited - s[0].waited) }

// sinceDrop returns the end of s after it last fell by more than a quarter.
func (s series) sinceDrop() series {
	i := len(s) - 1
	for i > 0 && s[i].amount >= s[i-1].amount*3/4 {
		i--
	}
	return s[i:]
}

// stepTime returns the longest time between two large rises of s, in whole seconds.
func (s series) stepTime() time.Duration {
	longest, lastRise := time.Second, s[0].time
	for i, p := range s[1:] {
		if s[i:i+2].rate() >= s.rate()/2 {
			longest, lastRise = max(longest, p.time-lastRise), p.time
		}
	}
	return longest.Round(time.Second)
}

// plateaus returns the longest time between two increases of s, and the time since the last
// increase.
func (s series) plateaus() (longest, final time.Duration) {
	lastRise := s[0].time
	for i, p := range s[1:] {
		if p.amount > s[i].amount {
			longest, lastRise = max(longest, p.time-lastRise), p.time
		}
	}
	return longest, s.last().time - lastRise
}

// isSteady reports whether s grows by at least minRate per second, has not stopped, and has at
// least a sixth of its growth in each third. A single step, a sawtooth and a curve that levels off
// are not steady.
func (s series) isSteady(minRate float64) bool {
	s = s.retained()
	if longest, final := s.plateaus(); s.rate() < minRate || final > longest+time.Second/2 {
		return false
	}
	n := len(s) - 1
	for i := range 3 {
		if s[i*n/3:(i+1)*n/3+1].growth() < s.growth()/6 {
			return false
		}
	}
	return true
}
