package clock

import (
	"math"
	"math/bits"
	"time"
)

// clockLine maps true time to what a skewed clock shows: at the true time base it shows the time
// shown; after that it runs at mult/2^32 of true speed, and before that at before/2^32. The zero
// value is an unskewed clock. All times are in nanoseconds of that clock.
type clockLine struct {
	base, shown  int64
	mult, before uint64 // 32.32 fixed point; mult 0 means that the clock shows true time
}

// bendAhead is how far in the future a monotonic clock changes its speed. Until then the new line
// equals the old line, so it does not matter when exactly a process starts to use it: otherwise a
// clock that slows down could be seen going back.
const bendAhead = 100 * time.Millisecond

// oneRate is true speed.
const oneRate = 1 << 32

// maxRate bounds how much faster or slower a clock may go.
const maxRate = 1000

// multOf returns a rate in fixed point; a rate of 0 means 1.
func multOf(rate float64) uint64 {
	if rate == 0 {
		return oneRate
	}
	return uint64(math.Round(rate * oneRate))
}

// rate returns the speed of the clock in fixed point.
func (l clockLine) rate() uint64 {
	if l.mult == 0 {
		return oneRate
	}
	return l.mult
}

// at returns what the clock shows at a true time. fakeClockGettime computes the same.
func (l clockLine) at(now int64) int64 {
	if l.mult == 0 {
		return now
	}
	d, mult := now-l.base, l.mult
	if d < 0 {
		mult = l.before
	}
	hi, lo := bits.Mul64(uint64(d), mult)
	if d < 0 { // correct the high half: d is negative
		hi -= mult
	}
	return l.shown + int64(hi<<32|lo>>32)
}

// ahead returns how far the clock is ahead of true time.
func (l clockLine) ahead(now int64) time.Duration { return time.Duration(l.at(now) - now) }

// setLine returns a line that starts at the true time now, ahead by offset.
func setLine(now int64, offset time.Duration, rate float64) clockLine {
	if offset == 0 && multOf(rate) == oneRate {
		return clockLine{}
	}
	m := multOf(rate)
	return clockLine{base: now, shown: now + int64(offset), mult: m, before: m}
}

// bend returns a line that continues from what the clock shows, jumps ahead by leap, and changes
// its rate after [bendAhead]: the clock never goes back. The previous bend must be over.
func (l clockLine) bend(now int64, leap time.Duration, rate float64) clockLine {
	if leap == 0 && multOf(rate) == l.rate() {
		return l
	}
	base := now + int64(bendAhead)
	return clockLine{base: base, shown: l.at(base) + int64(leap), mult: multOf(rate),
		before: l.rate()}
}
