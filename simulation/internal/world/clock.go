package world

import (
	"cmp"
	"time"
)

// Clock is a clock of one machine. It can be set, and can run at another speed than true time.
type Clock struct {
	world *World
	// origin is what a correct clock showed at time zero.
	origin time.Duration
	// The clock showed base at the time since, and has run at rate from then on.
	base, since time.Duration
	rate        float64
}

// NewClock returns a correct clock, which showed origin at time zero.
func (w *World) NewClock(origin time.Duration) *Clock {
	return &Clock{world: w, origin: origin, base: origin, rate: 1}
}

// Read returns what the clock shows.
func (c *Clock) Read() time.Duration {
	return c.base + time.Duration(float64(c.world.now-c.since)*c.rate)
}

// Ahead returns how far the clock is ahead of a correct clock.
func (c *Clock) Ahead() time.Duration { return c.Read() - c.origin - c.world.now }

// Set puts the clock ahead of a correct clock, and sets its speed. A rate of 0 means 1.
func (c *Clock) Set(ahead time.Duration, rate float64) {
	c.base, c.since, c.rate = c.origin+c.world.now+ahead, c.world.now, cmp.Or(rate, 1)
}

// Takes returns the true time in which the clock advances by at least d.
func (c *Clock) Takes(d time.Duration) time.Duration {
	const longest = 100 * 365 * 24 * time.Hour // so that sums do not overflow
	if d <= 0 {
		return 0
	}
	// The rounding, here and in Read, loses up to a nanosecond on either clock.
	return time.Duration(min((float64(d)+1)/c.rate+1, float64(longest)))
}
