package history

import (
	"math"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/jsonscan"
)

// quick decodes a line whose fields are in the order in which [Recorder] writes them and have
// simple values. It returns false for any other line, which [decoder.any] then decodes or rejects.
func (d *decoder) quick(line []byte) (op Op, ok bool) {
	l := &plainLine{b: line}
	l.want(`{"index":`)
	op.Index = l.number()
	l.want(`,"process":`)
	op.Process = Process(l.number())
	l.want(`,"type":`)
	op.Type = typeOf(l.text())
	l.want(`,"f":`)
	op.F = d.intern(l.text())
	if l.has(`,"key":`) {
		op.Key = d.intern(l.text())
	}
	if l.bad || op.Type == 0 {
		return op, false
	}
	if l.has(`,"value":`) {
		raw, rest, ok := jsonscan.Value(l.b)
		if !ok {
			return op, false
		}
		op.Value, l.b = d.keep(raw), rest
	}
	if l.has(`,"version":`) {
		op.Version = uint64(l.number())
	}
	l.want(`,"time_ns":`)
	op.Time = time.Duration(l.number())
	if l.has(`,"start_ns":`) {
		op.Start = time.Duration(l.number())
	}
	if l.has(`,"node":`) {
		op.Node = d.intern(l.text())
	}
	if l.has(`,"error":`) {
		op.Error = d.intern(l.text())
	}
	return op, !l.bad && len(l.b) == 1 && l.b[0] == '}'
}

// plainLine is the unread rest of a line. bad is set once the input differs from what was expected.
type plainLine struct {
	b   []byte
	bad bool
}

func (l *plainLine) has(text string) bool {
	if len(l.b) < len(text) || string(l.b[:len(text)]) != text {
		return false
	}
	l.b = l.b[len(text):]
	return true
}

func (l *plainLine) want(text string) {
	if !l.has(text) {
		l.bad = true
	}
}

// number reads a non-negative integer.
func (l *plainLine) number() int64 {
	n, rest, ok := jsonscan.Number(l.b)
	l.b, l.bad = rest, l.bad || !ok || n > math.MaxInt64
	return int64(n)
}

// text reads a string that needs no decoding, and returns it without its quotes.
func (l *plainLine) text() []byte {
	text, rest, ok := jsonscan.Text(l.b)
	l.b, l.bad = rest, l.bad || !ok
	return text
}
