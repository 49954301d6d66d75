package network

import (
	"bufio"
	"errors"
	"io"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// messageRelay forwards the messages between nodes, and decides which are delayed, duplicated or
// lost.
type messageRelay struct {
	mu     sync.Mutex // guards everything below
	rng    *rand.Rand
	to     map[netip.Addr]wire.MessageFaults
	counts map[netip.Addr]*wire.MessageCount
	// sent and arrived are the numbers of the newest request or response that was sent, and that
	// arrived. Calls overtake each other across connections.
	sent, arrived map[flow]uint64
}

// direction tells requests from responses.
type direction int

const (
	requests direction = iota
	answers
)

// flow is the requests to a peer, or the responses of that peer.
type flow struct {
	peer      netip.Addr
	direction direction
}

// number returns the position of a new request or response.
func (p *messageRelay) number(peer netip.Addr, d direction) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sent == nil {
		p.sent, p.arrived = map[flow]uint64{}, map[flow]uint64{}
	}
	p.sent[flow{peer, d}]++
	return p.sent[flow{peer, d}]
}

// arrive notes the delivery of the request or response at position n, and reports whether a later
// message has arrived before.
func (p *messageRelay) arrive(peer netip.Addr, d direction, n uint64) (overtaken bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	newest := p.arrived[flow{peer, d}]
	p.arrived[flow{peer, d}] = max(newest, n)
	return n < newest
}

// change replaces the faults of all addresses.
func (p *messageRelay) change(to map[netip.Addr]wire.MessageFaults, seed uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.to, p.rng = to, rand.New(rand.NewPCG(seed, 0))
}

// count applies change to the counts of an address.
func (p *messageRelay) count(to netip.Addr, change func(*wire.MessageCount)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.counts == nil {
		p.counts = map[netip.Addr]*wire.MessageCount{}
	}
	if p.counts[to] == nil {
		p.counts[to] = &wire.MessageCount{}
	}
	change(p.counts[to])
}

func (p *messageRelay) counted() map[netip.Addr]wire.MessageCount {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := map[netip.Addr]wire.MessageCount{}
	for a, c := range p.counts {
		all[a] = *c
	}
	return all
}

// draw returns the delays after which a message is delivered, one for each copy: usually a single
// zero, and none if the message is lost.
func (p *messageRelay) draw(to netip.Addr) []time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	m, ok := p.to[to]
	if !ok {
		return []time.Duration{0}
	}
	late := func() time.Duration { return time.Duration(p.rng.Int64N(int64(m.Delay) + 1)) }
	if p.rng.Float64() < m.Loss {
		return nil
	}
	after := []time.Duration{0}
	if p.rng.Float64() < m.Late {
		after[0] = late()
	}
	if p.rng.Float64() < m.Duplicate {
		after = append(after, after[0]+late())
	}
	return after
}

// tolerance says what a receiver must tolerate, besides late messages and broken connections.
type tolerance struct {
	copies   bool // a message may arrive twice
	disorder bool // the messages of a stream may be missing, or overtake each other
}

// admit counts a new message, and returns its delays like [messageRelay.draw].
func (p *messageRelay) admit(to netip.Addr, t tolerance) []time.Duration {
	after := p.draw(to)
	if !t.copies {
		after = after[:min(1, len(after))]
	}
	p.count(to, func(c *wire.MessageCount) {
		c.Messages++
		if len(after) == 0 {
			c.Lost++
		} else if after[0] > 0 {
			c.Delayed++
		}
	})
	return after
}

// errLost ends a stream that has lost a message and must not have gaps.
var errLost = errors.New("a message of the stream was lost")

// queuedMessage is a message that is delivered when it is due.
type queuedMessage struct {
	due  time.Time
	n    uint64 // position among the connection's messages
	copy bool
	text []byte
}

// carry forwards messages from in to out, each when it is due. It returns when in is closed and no
// message is queued, or when stop is closed. Unless t tolerates disorder, a late message holds up
// the following messages, and carry returns [errLost] at the first lost message.
func (p *messageRelay) carry(
	to netip.Addr, t tolerance, in <-chan []byte, out io.Writer, stop <-chan struct{},
) error {
	w := bufio.NewWriterSize(out, 16<<10)
	var waiting []queuedMessage // in the order of delivery
	var n, newest uint64        // messages received, and the latest one delivered
	deliver := func(m queuedMessage) error {
		p.count(to, func(c *wire.MessageCount) {
			switch {
			case m.copy:
				c.Duplicated++
			case m.n < newest:
				c.Overtaken++
			}
		})
		newest = max(newest, m.n)
		_, err := w.Write(m.text)
		return err
	}
	for in != nil || len(waiting) > 0 {
		var due <-chan time.Time
		if len(waiting) > 0 {
			due = time.After(time.Until(waiting[0].due))
		}
		var err error
		select {
		case <-stop:
			return nil
		case <-due:
			err = deliver(waiting[0])
			waiting = waiting[1:]
		case text, ok := <-in:
			if !ok {
				in = nil
				break
			}
			n++
			after := p.admit(to, t)
			if len(after) == 0 && !t.disorder {
				return errors.Join(errLost, w.Flush())
			}
			for i, d := range after {
				m := queuedMessage{due: time.Now().Add(d), n: n, copy: i > 0, text: text}
				if d == 0 && (t.disorder || len(waiting) == 0) {
					err = deliver(m)
				} else {
					waiting = enqueue(waiting, m, t)
				}
			}
		}
		if err == nil && len(in) == 0 {
			err = w.Flush()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// enqueue adds m to the waiting messages: by its due time if t tolerates disorder, or else last.
func enqueue(waiting []queuedMessage, m queuedMessage, t tolerance) []queuedMessage {
	if !t.disorder {
		return append(waiting, m)
	}
	at, _ := slices.BinarySearchFunc(waiting, m, func(a, b queuedMessage) int {
		return a.due.Compare(b.due)
	})
	return slices.Insert(waiting, at, m)
}

// checkMessageArgs returns an error for invalid arguments.
func checkMessageArgs(args wire.MessageArgs) error {
	if len(args.To) == 0 {
		return nil
	}
	for a, m := range args.To {
		if err := checkFaults(a, m.Delay, m.Duplicate, m.Late, m.Loss); err != nil {
			return err
		}
	}
	return checkFraming(args.Framing)
}

// checkFraming returns an error for an invalid framing.
func checkFraming(f wire.Framing) error {
	paths := strings.Fields(f.Repeatable + " " + f.Unordered)
	for _, pattern := range paths {
		if _, err := path.Match(pattern, ""); err != nil || pattern[0] != '/' {
			return wire.Errorf(wire.Refused, "framing: %q is not a path such as /raft/*", pattern)
		}
	}
	switch {
	case f == wire.Framing{Port: f.Port, Repeatable: f.Repeatable, Unordered: f.Unordered}:
		return nil // HTTP or gRPC
	case len(paths) > 0:
		return wire.Errorf(wire.Refused, "framing: paths apply only to HTTP and gRPC; remove either "+
			"the paths or the frame format")
	case f.Port == 0:
		return wire.Errorf(wire.Refused,
			"framing: the port on which nodes listen for each other is missing")
	case f.Lines && (f.HeaderSize != 0 || f.LengthAt != 0 || f.LengthSize != 0):
		return wire.Errorf(wire.Refused, "framing: line framing takes no header size or length "+
			"field; remove them")
	case !slices.Contains([]int{0, 1, 2, 4, 8}, f.LengthSize) || f.LengthAt < 0 ||
		!f.Lines && f.HeaderSize < 1 || f.LengthAt > f.HeaderSize-f.LengthSize || f.HeaderSize > 1<<10:
		return wire.Errorf(wire.Refused,
			"framing: invalid length field or header: a %d-byte field at offset %d in a %d-byte header",
			f.LengthSize, f.LengthAt, f.HeaderSize)
	case f.OpeningSize < len(f.Opening) || f.OpeningSize > 1<<16 || f.OpeningTexts < 0:
		return wire.Errorf(wire.Refused, "framing: invalid opening: the opening has %d bytes, and "+
			"opening_size is %d", len(f.Opening), f.OpeningSize)
	}
	return nil
}

// checkFaults returns an error if the faults of what is sent to an address are invalid.
func checkFaults(a netip.Addr, delay time.Duration, fractions ...float64) error {
	if !a.Is4() || delay < 0 {
		return wire.Errorf(wire.Refused, "faults on the link to %v: want an IPv4 address and a "+
			"delay of 0 or more", a)
	}
	for _, x := range fractions {
		if !(x >= 0 && x <= 1) { // also true for NaN
			return wire.Errorf(wire.Refused, "faults on the link to %v: the fraction %v is not "+
				"between 0 and 1", a, x)
		}
	}
	return nil
}
