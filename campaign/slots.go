package campaign

import (
	"context"
	"slices"
	"sync"
	"time"
)

// slots decides when another run may begin. Campaigns that run side by side share one.
type slots struct {
	atOnce  int
	gauge   *loadGauge
	measure func(runs int) int // see [Campaign.measure]

	mu sync.Mutex // guards the fields below, and those of the shares and users
	// processRuns counts only runs with real processes, since only those depend on the load.
	running, processRuns int
	capacity             int
	measuredAt           time.Time
	users                []*slotUser
}

func newSlots(atOnce int, measure func(runs int) int) *slots {
	s := &slots{atOnce: max(atOnce, 1), gauge: newLoadGauge(), measure: measure}
	if measure == nil {
		s.measure = s.gauge.capacity
	}
	s.capacity, s.measuredAt = s.measure(0), time.Now()
	return s
}

// Share is a claim to a part of the time of some slots.
type Share struct {
	*slots
	usage
}

type shareKey struct{}

// Split returns two shares of up to atOnce runs, for campaigns that run side by side. b gets part
// times as much time as a. A share makes up for the time in which it had no work.
func Split(atOnce int, part float64) (a, b *Share) {
	s := newSlots(atOnce, nil)
	return &Share{s, usage{part: 1}}, &Share{s, usage{part: part}}
}

// Context returns a context whose campaigns use the share.
func (s *Share) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, shareKey{}, s)
}

// slotUser is a campaign in progress.
type slotUser struct {
	*Share
	isWaiting bool          // it was refused a slot, and will ask again
	wake      chan struct{} // signals that asking again may succeed
}

// join returns the user for a campaign under ctx. The caller must call [slotUser.leave].
func (c *Campaign) join(ctx context.Context) *slotUser {
	sh, ok := ctx.Value(shareKey{}).(*Share)
	if !ok {
		sh = &Share{newSlots(c.AtOnce, c.measure), usage{part: 1}}
	}
	u := &slotUser{Share: sh, wake: make(chan struct{}, 1)}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.users = append(u.users, u)
	return u
}

func (u *slotUser) leave() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.users = slices.DeleteFunc(u.users, func(other *slotUser) bool { return other == u })
	u.wakeOthers()
}

// take takes a slot, unless none is free, or a user with a better claim waits for one.
func (u *slotUser) take() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	comesFirst := func(o *slotUser) bool { return o.isWaiting && o.load(now) < u.load(now) }
	u.isWaiting = u.running >= u.atOnce || u.processRuns >= u.capacity ||
		slices.ContainsFunc(u.users, comesFirst)
	if !u.isWaiting {
		u.count(1, true)
	}
	return !u.isWaiting
}

// withdraw says that the user no longer waits for a slot.
func (u *slotUser) withdraw() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isWaiting {
		u.isWaiting = false
		u.wakeOthers()
	}
}

// runsInMemory says that the run in a slot has no real processes.
func (u *slotUser) runsInMemory() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.processRuns--
}

// release gives a slot back.
func (u *slotUser) release(hadProcesses bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.count(-1, hadProcesses)
	u.wakeOthers()
}

func (u *slotUser) count(runs int, hasProcesses bool) {
	u.addRuns(runs)
	u.running += runs
	if hasProcesses {
		u.processRuns += runs
	}
}

func (u *slotUser) wakeOthers() {
	for _, other := range u.users {
		if other != u && other.isWaiting {
			select {
			case other.wake <- struct{}{}:
			default: // it has been woken already
			}
		}
	}
}

// remeasure measures the load, unless another user has just done so.
func (u *slotUser) remeasure() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.processRuns > 0 && time.Since(u.measuredAt) > measureInterval*3/4 {
		u.capacity, u.measuredAt = u.measure(u.processRuns), time.Now()
		u.wakeOthers()
	}
}
