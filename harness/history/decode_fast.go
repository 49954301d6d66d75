package history

import (
	"math"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// decodeFast decodes a line whose fields have simple values and are in the order in which
// [Recorder] writes them. It returns false for any other line, which [decoder.decodeGeneral] then
// decodes or rejects.
func (d *decoder) decodeFast(line []byte) (op Op, ok bool) {
	l := &lineScanner{rest: line}
	l.expect(`{"index":`)
	op.Index = l.number()
	l.expect(`,"process":`)
	op.Process = Process(l.number())
	l.expect(`,"type":`)
	op.Type = typeOf(l.text())
	l.expect(`,"f":`)
	op.F = d.intern(l.text())
	if l.accept(`,"key":`) {
		op.Key = d.intern(l.text())
	}
	if l.failed || op.Type == 0 {
		return op, false
	}
	if l.accept(`,"value":`) {
		raw, rest, ok := jsonscan.Value(l.rest)
		if !ok {
			return op, false
		}
		op.Value, l.rest = d.copyValue(raw), rest
	}
	if l.accept(`,"version":`) {
		op.Version = uint64(l.number())
	}
	l.expect(`,"time_ns":`)
	op.Time = time.Duration(l.number())
	if l.accept(`,"start_ns":`) {
		op.Start = time.Duration(l.number())
	}
	if l.accept(`,"node":`) {
		op.Node = d.intern(l.text())
	}
	if l.accept(`,"raft_group":`) {
		op.Group = d.intern(l.text())
	}
	if l.accept(`,"error":`) {
		op.Error = d.intern(l.text())
	}
	return op, !l.failed && len(l.rest) == 1 && l.rest[0] == '}'
}

// lineScanner consumes a line from left to right. failed is set once the input differs from what
// was expected.
type lineScanner struct {
	rest   []byte
	failed bool
}

// accept consumes text if the input begins with it, and reports whether it did.
func (l *lineScanner) accept(text string) bool {
	if len(l.rest) < len(text) || string(l.rest[:len(text)]) != text {
		return false
	}
	l.rest = l.rest[len(text):]
	return true
}

// expect consumes text, or marks the scan as failed.
func (l *lineScanner) expect(text string) {
	if !l.accept(text) {
		l.failed = true
	}
}

// number reads a non-negative integer.
func (l *lineScanner) number() int64 {
	n, rest, ok := jsonscan.Number(l.rest)
	l.rest, l.failed = rest, l.failed || !ok || n > math.MaxInt64
	return int64(n)
}

// text reads a string that needs no decoding, and returns it without its quotes.
func (l *lineScanner) text() []byte {
	text, rest, ok := jsonscan.Text(l.rest)
	l.rest, l.failed = rest, l.failed || !ok
	return text
}
