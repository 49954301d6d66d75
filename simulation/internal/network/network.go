// Package network is the IPv4 network of a simulation: hosts, the links between them, and their TCP
// and UDP sockets. It is a model that uses nothing of the kernel, and none of its methods blocks.
package network

import (
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/netem"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

const (
	// A packet to another host takes minLatency, plus a random time with the mean meanJitter.
	minLatency, meanJitter = 50 * time.Microsecond, 50 * time.Microsecond
	loopbackLatency        = 10 * time.Microsecond
	// headerBytes is the size of the headers of a packet.
	headerBytes = 52
)

// Network connects hosts.
type Network struct {
	world  *world.World
	subnet netip.Prefix
	hosts  map[netip.Addr]*Host
}

// New returns a network without hosts. No address outside subnet can be reached.
func New(w *world.World, subnet netip.Prefix) *Network {
	return &Network{world: w, subnet: subnet, hosts: map[netip.Addr]*Host{}}
}

// Host has an address, and sockets.
type Host struct {
	// Opened counts the TCP connections with each address, and Received all bytes that have arrived.
	Opened   map[netip.Addr]int
	Received uint64
	// Refused is the set of the addresses outside the network that the host has tried to reach.
	Refused map[netip.Addr]bool

	*Network
	name            string
	addr, firstAddr netip.Addr
	sockets         []*Socket // that have a port and are not closed
	lastPort        uint16

	cut     wire.CutArgs
	dropped map[netip.Addr]uint64
	shaper  *netem.Emulator[*packet]
	shaped  map[netip.Addr]wire.Link
	pump    *world.Timer // takes the next packet out of shaper
	links   map[netip.Addr]*link

	redirection Redirection
}

// link is the way from one host to an address. Its packets stay in order.
type link struct {
	rng     *rand.Rand
	lastDue time.Duration
}

// AddHost adds a host. name selects its random streams.
func (n *Network) AddHost(name string, addr netip.Addr) *Host {
	h := &Host{Network: n, name: name, addr: addr, firstAddr: addr, Opened: map[netip.Addr]int{},
		Refused: map[netip.Addr]bool{}, dropped: map[netip.Addr]uint64{},
		shaper: netem.New[*packet](), links: map[netip.Addr]*link{}}
	n.hosts[addr] = h
	return h
}

// IsTaken reports whether a host has an address.
func (n *Network) IsTaken(a netip.Addr) bool { return n.hosts[a] != nil }

// Addr returns the address of the host.
func (h *Host) Addr() netip.Addr { return h.addr }

// Move gives the host another address.
func (h *Host) Move(to netip.Addr) {
	delete(h.hosts, h.addr)
	h.addr, h.hosts[to] = to, h
}

// Remove resets the connections of the host, and takes it out of the network.
func (h *Host) Remove() {
	h.Shape(wire.ShapeArgs{})
	for _, s := range slices.Clone(h.sockets) {
		s.Abort()
	}
	delete(h.hosts, h.addr)
}

// Sockets returns the open sockets that have a port.
func (h *Host) Sockets() []*Socket { return slices.Clone(h.sockets) }

// Cut replaces the addresses whose packets are dropped on arrival.
func (h *Host) Cut(args wire.CutArgs) { h.cut = args }

// Dropped returns the number of packets that cuts have dropped, by sender.
func (h *Host) Dropped() map[netip.Addr]uint64 { return maps.Clone(h.dropped) }

// Shape replaces the faults of the outgoing links.
func (h *Host) Shape(args wire.ShapeArgs) {
	h.shaped = args.To
	h.shaper.Shape(h.world.Now(), args.To, args.Seed^h.world.Stream("shape "+h.name).Uint64())
	h.drainShaper()
}

// Shaped returns the faults of the outgoing links, and the counts of all that were ever shaped.
func (h *Host) Shaped() wire.ShapeResult {
	return wire.ShapeResult{Installed: h.shaped, Counts: h.shaper.Counts()}
}

// packet is a packet on its way. Its effect is a function, so it needs no format.
type packet struct {
	to   netip.Addr
	size int
	// isData says that it carries data or opens a connection; see [wire.CutArgs].
	isData bool
	// arrive is called with the host that receives it, and twice if it is duplicated.
	arrive func(*Host)
	// lose is called if it does not arrive. It may be nil.
	lose      func()
	isCorrupt bool
}

// Size implements [netem.Packet].
func (p *packet) Size() int { return headerBytes + p.size }

// Corrupt implements [netem.Packet]. The receiver's checksum notices every damage.
func (p *packet) Corrupt(*rand.Rand) bool {
	p.isCorrupt = true
	return true
}

func (p *packet) drop() {
	if lose := p.lose; lose != nil {
		p.lose = nil // the loss of a duplicate means nothing more
		lose()
	}
}

// isOwn reports whether packets to an address stay within the host.
func (h *Host) isOwn(a netip.Addr) bool { return a == h.addr || a.IsLoopback() }

// send sends a packet.
func (h *Host) send(p packet) {
	_, isShaped := h.shaped[p.to]
	switch {
	case h.isOwn(p.to):
		h.world.After(loopbackLatency, func() { p.arrive(h) })
	case !isShaped:
		h.transmit(&p)
	case h.shaper.Accept(h.world.Now(), p.to, &p):
		h.drainShaper()
	default:
		p.drop()
	}
}

// drainShaper transmits the packets that the shaper lets out, now and later.
func (h *Host) drainShaper() {
	for q, ok := h.shaper.Pop(h.world.Now()); ok; q, ok = h.shaper.Pop(h.world.Now()) {
		h.transmit(q.Packet)
	}
	h.pump.Stop()
	if next := h.shaper.Next(); next != netem.Never {
		h.pump = h.world.At(next, h.drainShaper)
	}
}

// transmit puts a packet on the link to its address.
func (h *Host) transmit(p *packet) {
	l, from := h.links[p.to], h.addr
	if l == nil {
		l = &link{rng: h.world.Stream("link " + h.name + " " + p.to.String())}
		h.links[p.to] = l
	}
	jitter := time.Duration(l.rng.ExpFloat64() * float64(meanJitter))
	l.lastDue = max(l.lastDue, h.world.Now()+minLatency+jitter)
	h.world.At(l.lastDue, func() {
		switch to := h.hosts[p.to]; {
		case to == nil || p.isCorrupt:
			p.drop()
		case slices.Contains(to.cut.From, from) || p.isData && slices.Contains(to.cut.Data, from):
			to.dropped[from]++
			p.drop()
		default:
			to.Received += uint64(p.Size())
			p.arrive(to)
		}
	})
}
