package network

import (
	"cmp"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// emulator emulates a slow and lossy network: packets go in and come out later, or twice, or never.
// It uses neither a clock nor sockets, so the same seed gives the same result for every packet.
// Times are relative to an arbitrary origin.
type emulator struct {
	rng   *rand.Rand
	links map[netip.Addr]*link // every address that was ever shaped
	queue []packet             // by due time; with equal times in order of arrival
}

// link is one direction of a link.
type link struct {
	wire.Link
	shaped    bool          // false once the link is healed; it is kept for its counts
	busyUntil time.Duration // when the rate limit lets the next packet start
	lastDue   time.Duration // the due time of the latest in-order packet
	count     wire.LinkCount
}

// packet is a queued packet.
type packet struct {
	due  time.Duration
	to   netip.Addr
	data []byte
}

const (
	// maxWaiting bounds the queue of one address; further packets are lost, as in any router.
	maxWaiting = 10_000
	// never is the due time of held packets.
	never = time.Duration(math.MaxInt64)
	// minReorderDelay is the shortest extra delay of a packet that later packets should overtake.
	minReorderDelay = 2 * time.Millisecond
)

func newEmulator() *emulator {
	return &emulator{rng: rand.New(rand.NewPCG(0, 0)), links: map[netip.Addr]*link{}}
}

// shape replaces all links. Packets queued for an address that is no longer shaped, or no longer
// held, become due at once.
func (e *emulator) shape(now time.Duration, to map[netip.Addr]wire.Link, seed uint64) {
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
		if released[e.queue[i].to] {
			e.queue[i].due = now
		}
	}
	slices.SortStableFunc(e.queue, func(a, b packet) int { return cmp.Compare(a.due, b.due) })
}

// accept queues, duplicates or drops a packet. It takes ownership of data.
func (e *emulator) accept(now time.Duration, to netip.Addr, data []byte) {
	l := e.links[to]
	if l == nil || !l.shaped { // it was sent just before the link was healed
		e.push(now, to, data)
		return
	}
	l.count.Packets++
	l.count.Bytes += uint64(len(data))
	if l.count.Waiting >= maxWaiting {
		l.count.Overflown++
		return
	}
	if e.chance(l.Loss) {
		l.count.Lost++
		return
	}
	at := e.arrival(l, now, len(data))
	if e.chance(l.Corrupt) && flipBit(e.rng, data) {
		l.count.Corrupted++
	}
	if e.chance(l.Reorder) {
		l.count.Reordered++
		at = addDelay(at, max(minReorderDelay, 2*l.Jitter, l.Delay/2))
	} else {
		at = max(at, l.lastDue)
		l.lastDue = at
	}
	e.push(at, to, data)
	if e.chance(l.Duplicate) {
		l.count.Duplicated++
		e.push(at, to, data)
	}
}

// arrival returns when a packet arrives if nothing overtakes it.
func (e *emulator) arrival(l *link, now time.Duration, size int) time.Duration {
	if l.Hold {
		return never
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

// addDelay returns at + d; never plus any duration is never.
func addDelay(at, d time.Duration) time.Duration {
	if at == never {
		return never
	}
	return at + d
}

// chance returns true with probability p. It consumes no randomness if p is 0.
func (e *emulator) chance(p float64) bool { return p > 0 && e.rng.Float64() < p }

// flipBit flips a random bit after the IPv4 header, and reports whether the packet had such a bit.
func flipBit(rng *rand.Rand, data []byte) bool {
	if len(data) == 0 {
		return false
	}
	head := int(data[0]&0x0f) * 4
	if head >= len(data) {
		return false
	}
	data[head+rng.IntN(len(data)-head)] ^= 1 << rng.IntN(8)
	return true
}

func (e *emulator) push(at time.Duration, to netip.Addr, data []byte) {
	i, _ := slices.BinarySearchFunc(e.queue, at, func(p packet, at time.Duration) int {
		if p.due <= at {
			return -1
		}
		return 1
	})
	e.queue = slices.Insert(e.queue, i, packet{due: at, to: to, data: data})
	if l := e.links[to]; l != nil {
		l.count.Waiting++
	}
}

// pop removes and returns the next packet that is due.
func (e *emulator) pop(now time.Duration) (packet, bool) {
	if len(e.queue) == 0 || e.queue[0].due > now {
		return packet{}, false
	}
	p := e.queue[0]
	e.queue[0] = packet{} // so that its data can be freed
	e.queue = e.queue[1:]
	if l := e.links[p.to]; l != nil {
		l.count.Waiting--
	}
	return p, true
}

// next returns when the next packet is due, or never if the queue is empty.
func (e *emulator) next() time.Duration {
	if len(e.queue) == 0 {
		return never
	}
	return e.queue[0].due
}

// counts returns the packet counts of each link that was ever shaped.
func (e *emulator) counts() map[netip.Addr]wire.LinkCount {
	m := make(map[netip.Addr]wire.LinkCount, len(e.links))
	for a, l := range e.links {
		m[a] = l.count
	}
	return m
}
