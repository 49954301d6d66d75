package ednjson

import (
	"bytes"
	"encoding/json"
	"math/big"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// isDelimiter marks the bytes that end a name or a number.
var isDelimiter = [256]bool{
	' ': true, ',': true, '\n': true, '\t': true, '\r': true, '\f': true, '\v': true, ';': true,
	'{': true, '}': true, '[': true, ']': true, '(': true, ')': true, '"': true, '\\': true, '^': true,
}

// token consumes at least skip bytes, and continues up to the next delimiter.
func (s *scanner) token(skip int) ([]byte, error) {
	from := s.i
	for i := from + skip; i < len(s.b); i++ {
		if isDelimiter[s.b[i]] {
			s.i = i
			return s.b[from:i], nil
		}
	}
	if !s.atEOF {
		return nil, errNeedMore
	}
	if from+skip > len(s.b) {
		return nil, s.endOfBuffer()
	}
	s.i = len(s.b)
	return s.b[from:], nil
}

// appendAtom appends a name or a number.
func (s *scanner) appendAtom() error {
	at := s.i
	t, err := s.token(0)
	if err != nil {
		return err
	}
	for _, c := range t {
		if c < ' ' || c == 0x7f {
			s.i = at
			return s.errorf("byte %#x is not allowed here", c)
		}
	}
	c := t[0]
	switch {
	case c >= '0' && c <= '9', (c == '-' || c == '+') && len(t) > 1 && t[1] >= '0' && t[1] <= '9':
		s.out = appendNumber(s.out, t)
	case string(t) == "nil", s.json && (string(t) == "null" || string(t) == "None"):
		s.out = append(s.out, "null"...)
	case string(t) == "true", string(t) == "false":
		s.out = append(s.out, t...)
	case s.json && (string(t) == "True" || string(t) == "False"):
		s.out = append(s.out, bytes.ToLower(t)...)
	default:
		s.out = appendText(s.out, t)
	}
	return nil
}

// appendNumber appends an integer or a decimal. It appends a ratio as a string, and likewise any
// token that turns out not to be a number, because some tools print dates without quotes.
func appendNumber(out, t []byte) []byte {
	if isPlainInteger(t) {
		return append(out, t...)
	}
	n := bytes.TrimPrefix(t, []byte{'+'})
	n = bytes.TrimRight(n, "NM") // Clojure's suffixes for big integers and decimals
	if string(n) == "-0" {
		return append(out, '0')
	}
	if json.Valid(n) {
		return append(out, n...)
	}
	if n[len(n)-1] == '.' && json.Valid(append(bytes.Clone(n), '0')) {
		return append(append(out, n...), '0')
	}
	if i, ok := new(big.Int).SetString(string(n), 0); ok && !bytes.ContainsRune(n, '_') {
		return i.Append(out, 10) // octal and hexadecimal, as Clojure reads them
	}
	return appendText(out, t)
}

// isPlainInteger reports whether t consists of digits that are already valid JSON, as most numbers
// do.
func isPlainInteger(t []byte) bool {
	if t[0] == '0' && len(t) > 1 {
		return false
	}
	for _, c := range t {
		if c < '0' || c > '9' {
			return false
		}
	}
	return true
}

// appendString appends a string.
func (s *scanner) appendString() error {
	for i := s.i + 1; i < len(s.b); i++ {
		switch c := s.b[i]; {
		case c == '"':
			s.out = append(s.out, s.b[s.i:i+1]...)
			s.i = i + 1
			return nil
		case c == '\\' || c < ' ' || c >= utf8.RuneSelf:
			return s.appendEscapedString()
		}
	}
	return s.endOfBuffer()
}

// appendEscapedString appends a string that may need re-escaping for JSON. The string ends with the
// same quote that opens it.
func (s *scanner) appendEscapedString() error {
	quote := s.b[s.i]
	s.i++
	var text []byte
	for s.i < len(s.b) {
		c := s.b[s.i]
		s.i++
		switch c {
		case quote:
			s.out = appendText(s.out, text)
			return nil
		case '\\':
			var err error
			if text, err = s.appendEscape(text); err != nil {
				return err
			}
		default:
			text = append(text, c)
		}
	}
	return s.endOfBuffer()
}

// escapes has two halves of equal length: the characters that can follow a backslash, and then the
// bytes that they stand for, in the same order.
const escapes = "tnrbf\"\\'/\t\n\r\b\f\"\\'/"

// appendEscape appends the character for the escape sequence after a backslash.
func (s *scanner) appendEscape(text []byte) ([]byte, error) {
	if s.i == len(s.b) {
		return text, s.endOfBuffer()
	}
	c := s.b[s.i]
	const n = len(escapes) / 2
	if k := bytes.IndexByte([]byte(escapes[:n]), c); k >= 0 {
		s.i++
		return append(text, escapes[n+k]), nil
	}
	switch {
	case c == 'u':
		s.i++
		r, err := s.readCodeUnit()
		if err != nil {
			return text, err
		}
		if utf16.IsSurrogate(r) && bytes.HasPrefix(s.b[s.i:], []byte(`\u`)) {
			s.i += 2
			low, err := s.readCodeUnit()
			if err != nil {
				return text, err
			}
			if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
				r = pair
			}
		}
		if utf16.IsSurrogate(r) && len(s.b)-s.i < 2 {
			return text, s.endOfBuffer()
		}
		if utf16.IsSurrogate(r) { // as U+FFFD, different strings would become equal
			return text, s.errorf("\\u%04x is half of a surrogate pair, not a character; "+
				"record binary data as hex or base64", r)
		}
		return utf8.AppendRune(text, r), nil
	case c >= '0' && c <= '7':
		n := 0
		for k := 0; k < 3 && s.i < len(s.b) && s.b[s.i] >= '0' && s.b[s.i] <= '7'; k++ {
			n = n*8 + int(s.b[s.i]-'0')
			s.i++
		}
		return utf8.AppendRune(text, rune(n)), nil
	}
	return text, s.errorf("a string has the invalid escape \\%c", c)
}

// readCodeUnit reads the four digits of \u.
func (s *scanner) readCodeUnit() (rune, error) {
	if len(s.b)-s.i < 4 {
		return 0, s.endOfBuffer()
	}
	n, err := strconv.ParseUint(string(s.b[s.i:s.i+4]), 16, 16)
	if err != nil {
		return 0, s.errorf("\\u%s is not a character", s.b[s.i:s.i+4])
	}
	s.i += 4
	return rune(n), nil
}

// appendCharacter appends a character such as \a or \newline as a string.
func (s *scanner) appendCharacter() error {
	t, err := s.token(2)
	if err != nil {
		return err
	}
	name := t[1:]
	switch string(name) {
	case "newline":
		name = []byte("\n")
	case "return":
		name = []byte("\r")
	case "space":
		name = []byte(" ")
	case "tab":
		name = []byte("\t")
	case "backspace":
		name = []byte("\b")
	case "formfeed":
		name = []byte("\f")
	default:
		if n, err := strconv.ParseUint(string(name[1:]), 16, 16); len(name) == 5 && name[0] == 'u' &&
			err == nil {
			name = utf8.AppendRune(nil, rune(n))
		} else if n, err := strconv.ParseUint(string(name[1:]), 8, 8); name[0] == 'o' && err == nil {
			name = utf8.AppendRune(nil, rune(n))
		}
	}
	s.out = appendText(s.out, name)
	return nil
}

// appendText appends text as a JSON string. An escape such as \xff in logfmt yields a byte that is
// not UTF-8. It becomes the code point with that number, so that different bytes stay different.
func appendText(out, text []byte) []byte {
	const hex = "0123456789abcdef"
	out = append(out, '"')
	if jsonscan.IsPlain(text) {
		return append(append(out, text...), '"')
	}
	for len(text) > 0 {
		c := text[0]
		switch {
		case c == '"' || c == '\\':
			out = append(out, '\\', c)
		case c == '\n':
			out = append(out, '\\', 'n')
		case c < ' ':
			out = append(out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		case c < utf8.RuneSelf:
			out = append(out, c)
		default:
			r, n := utf8.DecodeRune(text)
			if r == utf8.RuneError && n == 1 {
				r = rune(c)
			}
			out = utf8.AppendRune(out, r)
			text = text[n:]
			continue
		}
		text = text[1:]
	}
	return append(out, '"')
}

// Quote returns text as a JSON string.
func Quote(text []byte) []byte { return appendText(nil, text) }
