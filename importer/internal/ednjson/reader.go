// Package ednjson reads JSON, and EDN as Clojure prints it, and converts each form to JSON.
//
// JSON has fewer types than EDN. A keyword becomes a string that keeps its leading colon. Symbols
// and characters become strings. Lists, vectors and sets become arrays. Tags are dropped. A map key
// loses its colon, so {:from 1} becomes {"from":1}. Sets and maps are sorted, so equal sets and
// maps produce equal JSON however they were printed.
package ednjson

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

const (
	// MaxDepth bounds how deep forms may be nested.
	MaxDepth = 100
	// MaxForm limits the size of a form in bytes, so that a broken file cannot exhaust memory.
	MaxForm = 16 << 20
	// initialBufferSize is the initial size of the read buffer.
	initialBufferSize = 1 << 18
)

// ErrTruncated means that the file ends inside a form, or inside the list that encloses all forms.
var ErrTruncated = errors.New("the file ends within a form")

// ErrUnfinished means that a text ends inside a value.
var ErrUnfinished = errors.New("the value does not end")

// errNeedMore means that the form continues past the end of the buffer.
var errNeedMore = errors.New("more is needed")

// SyntaxError is a syntax error and its line.
type SyntaxError struct {
	Line int
	Text string
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

// Entry is an entry of a map: its key without colon or quotes, and its value as JSON.
type Entry struct{ Key, Value []byte }

// Reader reads the maps of a file in order. They may be inside a list or a vector, or, given a
// path, inside other maps.
//
// JSON is read as EDN, ignoring the colon between a name and its value.
type Reader struct {
	// OnSkip, if not nil, receives each member that is not on the path: its name, its value as JSON,
	// which is valid only during the call, and its line.
	OnSkip func(name string, value []byte, line int)

	in      io.Reader
	buf     []byte // buffered input; buf[pos:] has not been returned yet
	pos     int
	line    int // the line of buf[pos]
	eof     bool
	path    []string // the members that lead to the maps
	closers []byte   // the closing brackets that enclose the next map

	scanner
	entries []Entry
}

// NewReader returns a Reader for EDN.
func NewReader(in io.Reader) *Reader { return &Reader{in: in, line: 1} }

// NewJSONReader returns a Reader for JSON. path names the members that lead from the top level to
// the maps, ignoring any lists in between. Everything else is skipped.
func NewJSONReader(in io.Reader, path ...string) *Reader {
	r := NewReader(in)
	r.json, r.path = true, path
	return r
}

// Next returns the entries of the next map and the line on which it begins. The entries are valid
// until the next call. At the end Next returns [io.EOF], or [ErrTruncated] if the file is
// truncated.
func (r *Reader) Next() ([]Entry, int, error) {
	for {
		r.scanner.reset(r.buf, r.pos, r.eof)
		err := r.step()
		switch {
		case errors.Is(err, errNeedMore):
			if err := r.fill(); err != nil {
				return nil, 0, err
			}
			continue
		case errors.Is(err, io.EOF):
			if len(r.closers) > 0 || r.inForm {
				err = ErrTruncated
			}
			return nil, r.line, err
		case err != nil:
			return nil, r.line, r.withLine(err)
		}
		line := r.line + bytes.Count(r.buf[r.pos:r.formStart], []byte{'\n'})
		r.line = line + bytes.Count(r.buf[r.formStart:r.i], []byte{'\n'})
		r.pos = r.i
		if r.spans == nil {
			continue // a bracket that encloses the maps
		}
		return r.lastEntries(), line, nil
	}
}

// Text returns the source text of the last map.
func (r *Reader) Text() string { return string(r.buf[r.formStart:r.i]) }

// step reads the next map or something that surrounds the maps: a bracket, or a member that is not
// on the path.
func (r *Reader) step() error {
	c, err := r.skipPrefixes()
	if err != nil {
		return err
	}
	r.formStart, r.spans = r.i, nil
	closer := byte(0)
	if n := len(r.closers); n > 0 {
		closer = r.closers[n-1]
	}
	depth := bytes.Count(r.closers, []byte{'}'})
	switch {
	case c == closer && c != 0:
		r.closers = r.closers[:len(r.closers)-1]
		r.i++
		return nil
	case c == '}' || c == ']' || c == ')':
		return r.errorf("unmatched %q", c)
	case closer == '}':
		if err := r.appendValue(1); err != nil {
			return err
		}
		r.asName(0)
		if c, err = r.skipSpace(); err != nil {
			return err
		}
		if string(r.out) != r.path[depth-1] {
			return r.skipMember()
		}
		r.formStart, r.out = r.i, r.out[:0]
	}
	switch {
	case c == '{' && depth == len(r.path):
		r.inForm = true
		r.i++
		return r.appendEntries('}', 1)
	case c == '{' || (c == '[' || c == '(') && (len(r.closers) == 0 || depth > 0):
		r.closers = append(r.closers, closing(c))
		r.i++
		return nil
	case depth > 0:
		return r.skipForm(1)
	}
	return r.errorf("want a map for an operation")
}

// skipMember reads the value of a member that is not on the path. r.out holds its name.
func (r *Reader) skipMember() error {
	nameLen, wasInForm, from := len(r.out), r.inForm, r.i
	r.inForm = true
	if err := r.appendValue(1); err != nil {
		return err
	}
	r.inForm = wasInForm
	if r.OnSkip != nil {
		line := r.line + bytes.Count(r.buf[r.pos:from], []byte{'\n'})
		r.OnSkip(string(r.out[:nameLen]), r.out[nameLen:], line)
	}
	return nil
}

// skipPrefixes skips metadata and tags before a map or the enclosing list.
func (r *Reader) skipPrefixes() (byte, error) {
	for {
		c, err := r.skipSpace()
		if err != nil {
			return 0, err
		}
		switch {
		case c == '^':
			r.i++
			if err := r.skipForm(1); err != nil {
				return 0, err
			}
		case c == '#' && r.isTag():
			if err := r.skipTag(); err != nil {
				return 0, err
			}
		default:
			return c, nil
		}
	}
}

// lastEntries returns the entries of the map that was just read.
func (r *Reader) lastEntries() []Entry {
	r.entries = r.entries[:0]
	for _, s := range r.spans {
		r.entries = append(r.entries, Entry{r.out[s.from:s.colon], r.out[s.colon:s.to]})
	}
	return r.entries
}

// fill reads more of the file.
func (r *Reader) fill() error {
	if r.pos > 0 {
		r.buf = r.buf[:copy(r.buf, r.buf[r.pos:])]
		r.pos = 0
	}
	if len(r.buf) > MaxForm {
		return &SyntaxError{r.line, fmt.Sprintf("a form is longer than %d MiB", MaxForm>>20)}
	}
	if len(r.buf) == cap(r.buf) {
		grown := make([]byte, len(r.buf), max(initialBufferSize, 2*cap(r.buf)))
		copy(grown, r.buf)
		r.buf = grown
	}
	n, err := io.ReadAtLeast(r.in, r.buf[len(r.buf):cap(r.buf)], 1)
	r.buf = r.buf[:len(r.buf)+n]
	if errors.Is(err, io.EOF) {
		r.eof = true
		return nil
	}
	return err
}

// withLine adds the line number to a scanError.
func (r *Reader) withLine(err error) error {
	scanErr, ok := errors.AsType[scanError](err)
	if !ok {
		return err
	}
	return &SyntaxError{r.line + bytes.Count(r.buf[r.pos:scanErr.offset], []byte{'\n'}), scanErr.text}
}

// Value returns the first form in text as JSON, and the text after it. If the form does not end
// within text, the error is [ErrUnfinished]. If there is no form, value is nil.
func Value(text []byte) (value, rest []byte, err error) {
	var s scanner
	s.reset(text, 0, true)
	if _, err := s.skipSpace(); errors.Is(err, io.EOF) {
		return nil, nil, nil
	}
	if err := s.appendValue(0); err != nil {
		if errors.Is(err, io.EOF) {
			err = ErrUnfinished
		}
		return nil, nil, err
	}
	return s.out, text[s.i:], nil
}

// JSONValue is like [Value] for JSON and Python literals.
func JSONValue(text []byte) (value, rest []byte, err error) {
	s := scanner{json: true}
	s.reset(text, 0, true)
	err = s.appendValue(0)
	return s.out, text[min(s.i, len(text)):], err
}

// ParsePrefix returns the JSON value at the start of a file, and the text after it. If head ends
// inside the value, it drops the incomplete element and closes all open brackets. value is empty
// if head is not JSON.
func ParsePrefix(head []byte) (value, rest []byte) {
	s := scanner{json: true, allowTruncated: true}
	s.reset(head, 0, true)
	if s.appendValue(0) != nil {
		return nil, nil
	}
	return s.out, head[s.i:]
}
