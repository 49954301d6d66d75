package ednjson

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
)

// scanner converts forms to JSON. It works on the buffered part of the file; if a form continues
// past the buffer, the form is scanned again from its start.
type scanner struct {
	b              []byte // the buffered input
	i              int    // the offset in b of the next byte to scan
	atEOF          bool   // the input ends with b
	inForm         bool   // within a form
	json           bool   // the input is JSON or a Python literal, not EDN
	allowTruncated bool   // close the brackets that are open when the input ends
	formStart      int    // where the form begins
	out            []byte // the JSON produced so far; the append methods add to it
	spans          []span // the entries of the top-level map in out
}

// span locates a map entry in out: the key is out[from:colon] and the value is out[colon:to].
type span struct{ from, colon, to int }

func (s *scanner) reset(b []byte, at int, atEOF bool) {
	s.b, s.i, s.atEOF, s.inForm = b, at, atEOF, false
	s.out, s.spans = s.out[:0], s.spans[:0]
}

// scanError is a syntax error at an offset in b.
type scanError struct {
	offset int
	text   string
}

func (e scanError) Error() string { return e.text }

func (s *scanner) errorf(format string, args ...any) error {
	return scanError{min(s.i, len(s.b)), fmt.Sprintf(format, args...)}
}

// endOfBuffer returns the error for reaching the end of the buffer.
func (s *scanner) endOfBuffer() error {
	if s.atEOF {
		return io.EOF
	}
	return errNeedMore
}

// skipSpace skips white space, commas, comments and forms after #_. It returns the next byte
// without consuming it.
func (s *scanner) skipSpace() (byte, error) {
	for s.i < len(s.b) {
		switch c := s.b[s.i]; c {
		case ' ', ',', '\n', '\t', '\r', '\f', '\v':
			s.i++
		case ':':
			if !s.json {
				return c, nil
			}
			s.i++
		case ';':
			if err := s.skipComment(); err != nil {
				return 0, err
			}
		case '#':
			if s.i+1 == len(s.b) {
				return c, s.needMore()
			}
			switch s.b[s.i+1] {
			case '_':
				s.i += 2
				if err := s.skipForm(1); err != nil {
					return 0, err
				}
			case '!':
				if err := s.skipComment(); err != nil {
					return 0, err
				}
			default:
				return c, nil
			}
		default:
			return c, nil
		}
	}
	return 0, s.endOfBuffer()
}

// needMore returns errNeedMore unless the buffer holds the end of the input.
func (s *scanner) needMore() error {
	if s.atEOF {
		return nil
	}
	return errNeedMore
}

func (s *scanner) skipComment() error {
	n := bytes.IndexByte(s.b[s.i:], '\n')
	if n < 0 {
		s.i = len(s.b)
		return s.endOfBuffer()
	}
	s.i += n + 1
	return nil
}

// skipForm reads a form and discards it.
func (s *scanner) skipForm(depth int) error {
	n, wasInForm := len(s.out), s.inForm
	s.inForm = true
	err := s.appendValue(depth)
	s.out = s.out[:n]
	if err == nil {
		s.inForm = wasInForm
	}
	return err
}

// closing returns the bracket that closes c. In ASCII, ] and } come two after [ and {.
func closing(c byte) byte {
	if c == '(' {
		return ')'
	}
	return c + 2
}

// appendValue appends the next form.
func (s *scanner) appendValue(depth int) error {
	c, err := s.skipSpace()
	if err != nil {
		return err
	}
	if depth > MaxDepth {
		return s.errorf("forms are nested more than %d deep", MaxDepth)
	}
	switch c {
	case '"':
		return s.appendString()
	case '[', '(':
		s.i++
		return s.appendList(closing(c), depth+1, false)
	case '{':
		s.i++
		return s.appendObject(depth + 1)
	case '#':
		return s.appendDispatchForm(depth)
	case '\\':
		return s.appendCharacter()
	case '^': // metadata
		s.i++
		if err := s.skipForm(depth + 1); err != nil {
			return err
		}
		return s.appendValue(depth + 1)
	case '\'':
		if s.json { // a Python string
			return s.appendEscapedString()
		}
		s.i++
		return s.appendValue(depth + 1)
	case '}', ']', ')':
		return s.errorf("unmatched %q", c)
	}
	return s.appendAtom()
}

// appendList appends the forms up to the closing bracket end as an array. It sorts the elements of
// a set.
func (s *scanner) appendList(end byte, depth int, isSet bool) error {
	s.out = append(s.out, '[')
	begin := len(s.out)
	var elements []span
	for {
		c, err := s.skipSpace()
		if err == nil && c == end {
			s.i++
			break
		}
		from := len(s.out)
		if from > begin {
			s.out = append(s.out, ',')
			from++
		}
		if err == nil {
			err = s.appendValue(depth)
		}
		if s.dropTruncated(err, begin, from) {
			break
		}
		if err != nil {
			return err
		}
		if isSet {
			elements = append(elements, span{from, len(s.out), len(s.out)})
		}
	}
	s.sort(begin, elements)
	s.out = append(s.out, ']')
	return nil
}

// appendObject appends the entries of a map, sorted by key.
func (s *scanner) appendObject(depth int) error {
	s.out = append(s.out, '{')
	begin := len(s.out)
	var entries []span
	for {
		c, err := s.skipSpace()
		if err == nil && c == '}' {
			s.i++
			break
		}
		from, colon := len(s.out), 0
		if from > begin {
			s.out = append(s.out, ',')
			from++
		}
		if err == nil {
			err = s.appendValue(depth)
		}
		if err == nil {
			s.asKey(from)
			colon = len(s.out)
			s.out = append(s.out, ':')
			err = s.appendEntryValue(depth)
		}
		if s.dropTruncated(err, begin, from) {
			break
		}
		if err != nil {
			return err
		}
		entries = append(entries, span{from, colon, len(s.out)})
	}
	s.sort(begin, entries)
	s.out = append(s.out, '}')
	return nil
}

// dropTruncated reports whether a list or a map is truncated and truncation is allowed. If so, it
// drops the incomplete element that starts at from.
func (s *scanner) dropTruncated(err error, begin, from int) bool {
	if !s.allowTruncated || !errors.Is(err, io.EOF) {
		return false
	}
	s.out = s.out[:max(begin, from-1)]
	return true
}

// appendEntryValue appends the value that belongs to a key.
func (s *scanner) appendEntryValue(depth int) error {
	c, err := s.skipSpace()
	if err == nil && c == '}' {
		err = s.errorf("a map has a key without a value")
	}
	if err != nil {
		return err
	}
	return s.appendValue(depth)
}

// appendEntries appends the names and values of an operation's top-level map.
func (s *scanner) appendEntries(end byte, depth int) error {
	// To [Reader.Next], nil spans mean that no map was read, so an empty map needs a non-nil slice.
	s.spans = append(s.spans[:0], span{})[:0]
	for {
		c, err := s.skipSpace()
		if err != nil {
			return err
		}
		if c == end {
			s.i++
			return nil
		}
		from := len(s.out)
		if c == ':' && !s.json {
			name, err := s.token(1)
			if err != nil {
				return err
			}
			s.out = append(s.out, name[1:]...)
		} else if err := s.appendValue(depth); err != nil {
			return err
		} else {
			s.asName(from)
		}
		colon := len(s.out)
		if err := s.appendEntryValue(depth); err != nil {
			return err
		}
		s.spans = append(s.spans, span{from, colon, len(s.out)})
	}
}

// asKey converts out[from:] to a member name: a string, without the colon of a keyword.
func (s *scanner) asKey(from int) {
	switch {
	case s.out[from] != '"':
		key := string(s.out[from:])
		s.out = appendText(s.out[:from], []byte(key))
	case len(s.out) > from+3 && s.out[from+1] == ':':
		s.out = append(s.out[:from+1], s.out[from+2:]...)
	}
}

// asName is like asKey but also removes the quotes.
func (s *scanner) asName(from int) {
	s.asKey(from)
	s.out = append(s.out[:from], s.out[from+1:len(s.out)-1]...)
}

// sort sorts the parts of out[begin:] by their text.
func (s *scanner) sort(begin int, parts []span) {
	byText := func(a, b span) int {
		return bytes.Compare(s.out[a.from:a.colon], s.out[b.from:b.colon])
	}
	if slices.IsSortedFunc(parts, byText) {
		return
	}
	slices.SortStableFunc(parts, byText)
	sorted := make([]byte, 0, len(s.out)-begin)
	for i, p := range parts {
		if i > 0 {
			sorted = append(sorted, ',')
		}
		sorted = append(sorted, s.out[p.from:p.to]...)
	}
	s.out = append(s.out[:begin], sorted...)
}
