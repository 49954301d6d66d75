package clock

import (
	"math"
	"math/bits"
	"time"
)

// transform is a piecewise linear function from the true time to the time that a skewed clock
// shows. It has two segments, which meet at trueBase. The zero value is an unskewed clock.
type transform struct {
	// At the true time trueBase, the clock shows shownBase. Both are in nanoseconds.
	trueBase, shownBase int64
	// The clock's rate after and before trueBase, in 32.32 fixed point. If rateAfter is 0, the clock
	// shows the true time.
	rateAfter, rateBefore uint64
}

// rateChangeDelay is how far in the future a monotonic clock changes its rate. Until then the new
// transform has the old rate, so it does not matter when exactly a process switches to it. Without
// the delay, a clock that slows down could be seen going back.
const rateChangeDelay = 100 * time.Millisecond

// unitRate is the rate 1 in fixed point.
const unitRate = 1 << 32

// maxRate bounds how much faster or slower a clock may go.
const maxRate = 1000

// fixedPointRate returns a rate in fixed point; a rate of 0 means 1.
func fixedPointRate(rate float64) uint64 {
	if rate == 0 {
		return unitRate
	}
	return uint64(math.Round(rate * unitRate))
}

// rate returns the speed of the clock in fixed point.
func (tr transform) rate() uint64 {
	if tr.rateAfter == 0 {
		return unitRate
	}
	return tr.rateAfter
}

// at returns the time that the clock shows at the true time now. It must agree with the assembly
// function fakeClockGettime.
func (tr transform) at(now int64) int64 {
	if tr.rateAfter == 0 {
		return now
	}
	d, mult := now-tr.trueBase, tr.rateAfter
	if d < 0 {
		mult = tr.rateBefore
	}
	hi, lo := bits.Mul64(uint64(d), mult)
	if d < 0 { // correct the high half: d is negative
		hi -= mult
	}
	return tr.shownBase + int64(hi<<32|lo>>32)
}

// offset returns how far the clock is ahead of true time.
func (tr transform) offset(now int64) time.Duration { return time.Duration(tr.at(now) - now) }

// offsetTransform returns a transform that starts at the true time now, ahead by offset.
func offsetTransform(now int64, offset time.Duration, rate float64) transform {
	if offset == 0 && fixedPointRate(rate) == unitRate {
		return transform{}
	}
	m := fixedPointRate(rate)
	return transform{trueBase: now, shownBase: now + int64(offset), rateAfter: m, rateBefore: m}
}

// continueWith returns a transform that continues from tr, jumps ahead by leap, and changes its
// rate after [rateChangeDelay], so that the clock never goes back. The rate change of tr must be in
// the past.
func (tr transform) continueWith(now int64, leap time.Duration, rate float64) transform {
	if leap == 0 && fixedPointRate(rate) == tr.rate() {
		return tr
	}
	base := now + int64(rateChangeDelay)
	return transform{trueBase: base, shownBase: tr.at(base) + int64(leap),
		rateAfter: fixedPointRate(rate), rateBefore: tr.rate()}
}
