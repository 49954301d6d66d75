// Package world holds the time and the chance of a simulation. Time passes only when it is told to,
// and every random choice follows from one seed.
package world

import (
	"container/heap"
	"hash/fnv"
	"math/rand/v2"
	"time"
)

// World is a virtual clock with timers, and a family of random streams. One goroutine uses it.
type World struct {
	now    time.Duration
	timers timerHeap
	begun  uint64 // the number of timers so far

	seed    uint64
	streams map[string]*rand.PCG
}

// New returns a world at time zero.
func New(seed uint64) *World { return &World{seed: seed, streams: map[string]*rand.PCG{}} }

// Now returns the time since the beginning.
func (w *World) Now() time.Duration { return w.now }

// Spend lets time pass, without calling the timers that become due.
func (w *World) Spend(d time.Duration) { w.now += d }

// Timer is a function that is called at some time.
type Timer struct {
	at    time.Duration
	order uint64 // timers with the same time are called in the order of their creation
	call  func() // nil once the timer is stopped
}

// Stop prevents the call. t may be nil.
func (t *Timer) Stop() {
	if t != nil {
		t.call = nil
	}
}

// At has a function called at a time, or as soon as possible if that has passed.
func (w *World) At(at time.Duration, call func()) *Timer {
	w.begun++
	t := &Timer{at: at, order: w.begun, call: call}
	heap.Push(&w.timers, t)
	return t
}

// After is [World.At] for a time from now.
func (w *World) After(d time.Duration, call func()) *Timer { return w.At(w.now+d, call) }

// CallDue calls the timers that are due, and reports whether there were any.
func (w *World) CallDue() (hasCalled bool) {
	for len(w.timers) > 0 && w.timers[0].at <= w.now {
		if t := heap.Pop(&w.timers).(*Timer); t.call != nil {
			t.call()
			hasCalled = true
		}
	}
	return hasCalled
}

// Skip moves to the time of the next timer. It reports false if there is none.
func (w *World) Skip() bool {
	for len(w.timers) > 0 && w.timers[0].call == nil {
		heap.Pop(&w.timers)
	}
	if len(w.timers) == 0 {
		return false
	}
	w.now = max(w.now, w.timers[0].at)
	return true
}

// Stream returns the random numbers for one purpose. What is drawn from one stream does not change
// any other, so a small change of a program leaves most choices as they were.
func (w *World) Stream(name string) *rand.Rand {
	if w.streams[name] == nil {
		w.streams[name] = rand.NewPCG(w.seedsOf(name))
	}
	return rand.New(w.streams[name])
}

// Branch makes all streams continue with other numbers, which follow from n.
func (w *World) Branch(n uint64) {
	w.seed = rand.NewPCG(w.seed, n).Uint64()
	for name, source := range w.streams {
		source.Seed(w.seedsOf(name))
	}
}

func (w *World) seedsOf(name string) (uint64, uint64) {
	h := fnv.New64a()
	h.Write([]byte(name))
	return w.seed, h.Sum64()
}

// timerHeap implements [heap.Interface]. Its first timer is the next.
type timerHeap []*Timer

func (h timerHeap) Len() int      { return len(h) }
func (h timerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *timerHeap) Push(t any)   { *h = append(*h, t.(*Timer)) }

func (h timerHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].order < h[j].order
}

func (h *timerHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
