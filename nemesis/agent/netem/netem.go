// Package netem emulates slow and lossy links, for the agent and for the simulation.
package netem

import (
	"cmp"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Emulator emulates a slow and lossy network: packets go in and come out later, or twice, or never.
// It uses neither a clock nor sockets, so the same seed gives the same result for every packet.
// Times are relative to an arbitrary origin.
type Emulator[P Packet] struct {
	rng   *rand.Rand
	links map[netip.Addr]*link // every address that was ever shaped
	queue []Queued[P]          // by due time; with equal times in order of arrival
}

// link is one direction of a link.
type link struct {
	wire.Link
	shaped    bool          // false once the link is healed; it is kept for its counts
	busyUntil time.Duration // when the rate limit lets the next packet start
	lastDue   time.Duration // the due time of the latest in-order packet
	count     wire.LinkCount
}

// Packet is what an [Emulator] carries.
type Packet interface {
	// Size returns the size in bytes.
	Size() int
	// Corrupt damages the packet, and reports whether that was possible.
	Corrupt(*rand.Rand) bool
}

// Queued is a packet on its way.
type Queued[P Packet] struct {
	To     netip.Addr
	Packet P
	due    time.Duration
}

// IPv4 is a [Packet] with its header.
type IPv4 []byte

// Size implements [Packet].
func (p IPv4) Size() int { return len(p) }

// Corrupt flips a random bit after the header.
func (p IPv4) Corrupt(rng *rand.Rand) bool {
	if len(p) == 0 {
		return false
	}
	head := int(p[0]&0x0f) * 4
	if head >= len(p) {
		return false
	}
	p[head+rng.IntN(len(p)-head)] ^= 1 << rng.IntN(8)
	return true
}

const (
	// MaxWaiting bounds the queue of one address; further packets are lost, as in any router.
	MaxWaiting = 10_000
	// Never is the due time of held packets.
	Never = time.Duration(math.MaxInt64)
	// minReorderDelay is the shortest extra delay of a packet that later packets should overtake.
	minReorderDelay = 2 * time.Millisecond
)

// New returns an emulator without shaped links.
func New[P Packet]() *Emulator[P] {
	return &Emulator[P]{rng: rand.New(rand.NewPCG(0, 0)), links: map[netip.Addr]*link{}}
}

// Shape replaces all links. Packets queued for an address that is no longer shaped, or no longer
// held, become due at once.
func (e *Emulator[P]) Shape(now time.Duration, to map[netip.Addr]wire.Link, seed uint64) {
	e.rng = rand.New(rand.NewPCG(seed, 0))
	released := map[netip.Addr]bool{}
	for a, l := range e.links {
		next, ok := to[a]
		released[a] = !ok || l.Hold && !next.Hold
		l.Link, l.shaped = next, ok
		if released[a] {
			l.busyUntil, l.lastDue = 0, 0
		}
	}
	for a, l := range to {
		if e.links[a] == nil {
			e.links[a] = &link{Link: l, shaped: true}
		}
	}
	for i := range e.queue {
		if released[e.queue[i].To] {
			e.queue[i].due = now
		}
	}
	slices.SortStableFunc(e.queue, func(a, b Queued[P]) int { return cmp.Compare(a.due, b.due) })
}

// Accept queues, duplicates or drops a packet. It reports whether the packet will come out.
func (e *Emulator[P]) Accept(now time.Duration, to netip.Addr, p P) bool {
	l := e.links[to]
	if l == nil || !l.shaped { // it may have been sent just before the link was healed
		e.push(now, to, p)
		return true
	}
	l.count.Packets++
	l.count.Bytes += uint64(p.Size())
	if l.count.Waiting >= MaxWaiting {
		l.count.Overflown++
		return false
	}
	if e.chance(l.Loss) {
		l.count.Lost++
		return false
	}
	at := e.arrival(l, now, p.Size())
	if e.chance(l.Corrupt) && p.Corrupt(e.rng) {
		l.count.Corrupted++
	}
	if e.chance(l.Reorder) {
		l.count.Reordered++
		at = addDelay(at, max(minReorderDelay, 2*l.Jitter, l.Delay/2))
	} else {
		at = max(at, l.lastDue)
		l.lastDue = at
	}
	e.push(at, to, p)
	if e.chance(l.Duplicate) {
		l.count.Duplicated++
		e.push(at, to, p)
	}
	return true
}

// arrival returns when a packet arrives if nothing overtakes it.
func (e *Emulator[P]) arrival(l *link, now time.Duration, size int) time.Duration {
	if l.Hold {
		return Never
	}
	at := now
	if l.Rate > 0 {
		took := float64(size) * 8 / float64(l.Rate) * float64(time.Second)
		l.busyUntil = max(l.busyUntil, now) + time.Duration(min(took, float64(time.Hour)))
		at = l.busyUntil
	}
	at += l.Delay
	if l.Jitter > 0 {
		at += time.Duration(e.rng.Int64N(2*int64(l.Jitter)+1)) - l.Jitter
	}
	return max(at, now)
}

// addDelay returns at + d; Never plus any duration is Never.
func addDelay(at, d time.Duration) time.Duration {
	if at == Never {
		return Never
	}
	return at + d
}

// chance returns true with probability p. It consumes no randomness if p is 0.
func (e *Emulator[P]) chance(p float64) bool { return p > 0 && e.rng.Float64() < p }

func (e *Emulator[P]) push(at time.Duration, to netip.Addr, p P) {
	i, _ := slices.BinarySearchFunc(e.queue, at, func(q Queued[P], at time.Duration) int {
		if q.due <= at {
			return -1
		}
		return 1
	})
	e.queue = slices.Insert(e.queue, i, Queued[P]{To: to, Packet: p, due: at})
	if l := e.links[to]; l != nil {
		l.count.Waiting++
	}
}

// Pop removes and returns the next packet that is due.
func (e *Emulator[P]) Pop(now time.Duration) (Queued[P], bool) {
	if len(e.queue) == 0 || e.queue[0].due > now {
		return Queued[P]{}, false
	}
	p := e.queue[0]
	e.queue[0] = Queued[P]{} // so that its data can be freed
	e.queue = e.queue[1:]
	if l := e.links[p.To]; l != nil {
		l.count.Waiting--
	}
	return p, true
}

// Next returns when the next packet is due, or Never if the queue is empty.
func (e *Emulator[P]) Next() time.Duration {
	if len(e.queue) == 0 {
		return Never
	}
	return e.queue[0].due
}

// Counts returns the packet counts of each link that was ever shaped.
func (e *Emulator[P]) Counts() map[netip.Addr]wire.LinkCount {
	m := make(map[netip.Addr]wire.LinkCount, len(e.links))
	for a, l := range e.links {
		m[a] = l.count
	}
	return m
}

// CheckLinks returns an error if a link is invalid.
func CheckLinks(to map[netip.Addr]wire.Link) error {
	for a, l := range to {
		err := wire.CheckFaults(a, min(l.Delay, l.Jitter), l.Loss, l.Duplicate, l.Reorder, l.Corrupt)
		if err != nil {
			return err
		}
	}
	return nil
}
