package relay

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

	"github.com/raftcheck/raftcheck/harness/wire"
)

// messageRelay forwards the messages between nodes, and decides which are delayed, duplicated or
// lost.
type messageRelay struct {
	mu     sync.Mutex // guards everything below
	rng    *rand.Rand
	faults map[netip.Addr]wire.MessageFaults
	// changes counts the calls of setFaults.
	changes uint64
	counts  map[netip.Addr]*wire.MessageCount
	// lastSent and lastArrived are the highest sequence numbers that were sent and delivered in each
	// flow. They are kept per peer, because calls can overtake each other across connections.
	lastSent, lastArrived map[flow]uint64
}

// direction tells requests from responses.
type direction int

const (
	requests direction = iota
	responses
)

// flow is the requests to a peer, or the responses of that peer.
type flow struct {
	peer      netip.Addr
	direction direction
}

// nextSeq returns the sequence number for a new request or response.
func (r *messageRelay) nextSeq(peer netip.Addr, d direction) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lastSent == nil {
		r.lastSent, r.lastArrived = map[flow]uint64{}, map[flow]uint64{}
	}
	r.lastSent[flow{peer, d}]++
	return r.lastSent[flow{peer, d}]
}

// recordArrival records the delivery of the message with sequence number n, and reports whether a
// later message has overtaken it.
func (r *messageRelay) recordArrival(peer netip.Addr, d direction, n uint64) (overtaken bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	newest := r.lastArrived[flow{peer, d}]
	r.lastArrived[flow{peer, d}] = max(newest, n)
	return n < newest
}

// setFaults replaces the faults of all addresses.
func (r *messageRelay) setFaults(to map[netip.Addr]wire.MessageFaults, seed uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A fault that has hit no message is tried again with its seed, and must then choose anew.
	r.faults, r.rng = to, rand.New(rand.NewPCG(seed, r.changes))
	r.changes++
}

// count applies change to the counts of an address.
func (r *messageRelay) count(to netip.Addr, change func(*wire.MessageCount)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.counts == nil {
		r.counts = map[netip.Addr]*wire.MessageCount{}
	}
	if r.counts[to] == nil {
		r.counts[to] = &wire.MessageCount{}
	}
	change(r.counts[to])
}

func (r *messageRelay) copyCounts() map[netip.Addr]wire.MessageCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[netip.Addr]wire.MessageCount{}
	for a, c := range r.counts {
		all[a] = *c
	}
	return all
}

// chooseDelays returns the delays after which a message is delivered, one for each copy: usually a
// single zero, and none if the message is lost.
func (r *messageRelay) chooseDelays(to netip.Addr) []time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	m, ok := r.faults[to]
	if !ok {
		return []time.Duration{0}
	}
	late := func() time.Duration { return time.Duration(r.rng.Int64N(int64(m.Delay) + 1)) }
	if r.rng.Float64() < m.Loss {
		return nil
	}
	delays := []time.Duration{0}
	if r.rng.Float64() < m.Late {
		delays[0] = late()
	}
	if r.rng.Float64() < m.Duplicate {
		delays = append(delays, delays[0]+late())
	}
	return delays
}

// tolerance says which faults a receiver is expected to tolerate, besides delays and broken
// connections.
type tolerance struct {
	duplicates bool // a message may arrive twice
	reordering bool // the messages of a stream may be missing, or overtake each other
}

// admit counts a new message, and returns its delays like [messageRelay.chooseDelays].
func (r *messageRelay) admit(to netip.Addr, t tolerance) []time.Duration {
	delays := r.chooseDelays(to)
	if !t.duplicates {
		delays = delays[:min(1, len(delays))]
	}
	r.count(to, func(c *wire.MessageCount) {
		c.Messages++
		if len(delays) == 0 {
			c.Lost++
		} else if delays[0] > 0 {
			c.Delayed++
		}
	})
	return delays
}

// errLost ends a stream that has lost a message and must not have gaps.
var errLost = errors.New("a message of the stream was lost")

// queuedMessage is a message that is delivered when it is due.
type queuedMessage struct {
	due         time.Time
	seq         uint64 // position among the connection's messages
	isDuplicate bool
	data        []byte
}

// forward forwards messages from in to out, each when it is due. It returns when in is closed and
// no message is queued, or when stop is closed. Unless t allows reordering, a late message holds up
// the following messages, and forward returns [errLost] at the first lost message.
func (r *messageRelay) forward(
	to netip.Addr, t tolerance, in <-chan []byte, out io.Writer, stop <-chan struct{},
) error {
	w := bufio.NewWriterSize(out, 16<<10)
	var waiting []queuedMessage // in the order of delivery
	var n, newest uint64        // messages received, and the latest one delivered
	deliver := func(m queuedMessage) error {
		r.count(to, func(c *wire.MessageCount) {
			switch {
			case m.isDuplicate:
				c.Duplicated++
			case m.seq < newest:
				c.Overtaken++
			}
		})
		newest = max(newest, m.seq)
		_, err := w.Write(m.data)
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
		case data, ok := <-in:
			if !ok {
				in = nil
				break
			}
			n++
			delays := r.admit(to, t)
			if len(delays) == 0 && !t.reordering {
				return errors.Join(errLost, w.Flush())
			}
			for i, d := range delays {
				m := queuedMessage{due: time.Now().Add(d), seq: n, isDuplicate: i > 0, data: data}
				if d == 0 && (t.reordering || len(waiting) == 0) {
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

// enqueue adds m to the waiting messages: by its due time if t allows reordering, or else last.
func enqueue(waiting []queuedMessage, m queuedMessage, t tolerance) []queuedMessage {
	if !t.reordering {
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
		if err := wire.CheckFaults(a, m.Delay, m.Duplicate, m.Late, m.Loss); err != nil {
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
