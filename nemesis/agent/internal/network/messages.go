package network

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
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

// queuedMessage is a message that is delivered when it is due.
type queuedMessage struct {
	due  time.Time
	n    uint64 // position among the connection's messages
	copy bool
	text []byte
}

// carry forwards messages from in to out, each when it is due. It returns when in is closed and no
// message is queued, or when stop is closed.
func (p *messageRelay) carry(
	to netip.Addr, in <-chan []byte, out io.Writer, stop <-chan struct{},
) error {
	w := bufio.NewWriterSize(out, 64<<10)
	var waiting []queuedMessage // sorted by due time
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
			after := p.draw(to)
			p.count(to, func(c *wire.MessageCount) {
				c.Messages++
				if len(after) == 0 {
					c.Lost++
				}
			})
			for i, d := range after {
				m := queuedMessage{due: time.Now().Add(d), n: n, copy: i > 0, text: text}
				if d == 0 {
					err = deliver(m)
					continue
				}
				at, _ := slices.BinarySearchFunc(waiting, m, func(a, b queuedMessage) int {
					return a.due.Compare(b.due)
				})
				waiting = slices.Insert(waiting, at, m)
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

// maxMessage bounds the length of a message, in bytes. A longer message means that the framing is
// wrong.
const maxMessage = 1 << 30

// frames reads the messages of a connection.
type frames struct {
	wire.Framing
	r *bufio.Reader
}

// hasOpening reports whether the connection starts with the opening of the framing. It reads no
// further than necessary: the node that dialed may be waiting for an answer.
func (f frames) hasOpening() (bool, error) {
	for i := range len(f.Opening) {
		head, err := f.r.Peek(i + 1)
		if err != nil {
			return false, err
		}
		if head[i] != f.Opening[i] {
			return false, nil
		}
	}
	return true, nil
}

// isTLS reports whether the connection starts with a TLS handshake record.
func (f frames) isTLS() bool {
	head, err := f.r.Peek(min(2, f.r.Buffered()))
	return err == nil && len(head) > 0 && head[0] == 0x16 && (len(head) < 2 || head[1] == 3)
}

// opening reads the bytes before the first message.
func (f frames) opening() ([]byte, error) {
	var head bytes.Buffer
	if _, err := io.CopyN(&head, f.r, int64(f.OpeningSize)); err != nil {
		return nil, err
	}
	for range f.OpeningTexts {
		n, err := f.r.ReadByte()
		if err != nil {
			return nil, err
		}
		head.WriteByte(n)
		if _, err := io.CopyN(&head, f.r, int64(n)); err != nil {
			return nil, err
		}
	}
	return head.Bytes(), nil
}

// next reads the next message, including its header.
func (f frames) next() ([]byte, error) {
	head := make([]byte, f.HeaderSize)
	if _, err := io.ReadFull(f.r, head); err != nil {
		return nil, err
	}
	length := f.length(head[f.LengthAt:][:f.LengthSize])
	if length > maxMessage {
		return nil, fmt.Errorf("a message of %d bytes: the framing of the system is wrong", length)
	}
	text := make([]byte, len(head)+int(length))
	copy(text, head)
	_, err := io.ReadFull(f.r, text[len(head):])
	return text, err
}

func (f frames) length(b []byte) uint64 {
	var all [8]byte
	if f.BigEndian {
		copy(all[8-len(b):], b)
		return binary.BigEndian.Uint64(all[:])
	}
	copy(all[:], b)
	return binary.LittleEndian.Uint64(all[:])
}

// checkMessageArgs returns an error for invalid arguments.
func checkMessageArgs(args wire.MessageArgs) error {
	f := args.Framing
	switch {
	case len(args.To) == 0:
		return nil
	case f.Port == 0:
		return wire.Errorf(wire.Refused,
			"framing: the port on which nodes listen for each other is missing")
	case !slices.Contains([]int{0, 1, 2, 4, 8}, f.LengthSize) || f.LengthAt < 0 ||
		f.HeaderSize < max(1, f.LengthAt+f.LengthSize) || f.HeaderSize > 1<<10:
		return wire.Errorf(wire.Refused,
			"framing: a length of %d bytes at offset %d of a header of %d bytes", f.LengthSize,
			f.LengthAt, f.HeaderSize)
	case f.OpeningSize < len(f.Opening) || f.OpeningSize > 1<<16 || f.OpeningTexts < 0:
		return wire.Errorf(wire.Refused, "framing: an opening of %d bytes in opening_size %d",
			len(f.Opening), f.OpeningSize)
	}
	for a, m := range args.To {
		if err := checkFaults(a, m.Delay, m.Duplicate, m.Late, m.Loss); err != nil {
			return err
		}
	}
	return nil
}

// checkFaults returns an error if the faults of what is sent to an address are invalid.
func checkFaults(a netip.Addr, delay time.Duration, fractions ...float64) error {
	if !a.Is4() || delay < 0 {
		return wire.Errorf(wire.Refused, "faults to %v: want IPv4, and no negative delay", a)
	}
	for _, x := range fractions {
		if !(x >= 0 && x <= 1) { // also true for NaN
			return wire.Errorf(wire.Refused, "faults to %v: fraction %v is not from 0 to 1", a, x)
		}
	}
	return nil
}
