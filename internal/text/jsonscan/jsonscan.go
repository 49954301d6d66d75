// Package jsonscan reads JSON in its most common form, many times faster than encoding/json. Each
// function takes the rest of a line, and returns what follows the value that it has read. ok is
// false for anything unusual, which encoding/json then has to decode or reject.
package jsonscan

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// Number reads a non-negative integer that fits in a uint64.
func Number(b []byte) (n uint64, rest []byte, ok bool) {
	i := 0
	for i < len(b) && b[i]-'0' <= 9 {
		n = n*10 + uint64(b[i]-'0')
		i++
	}
	// More than 19 digits may overflow, and JSON forbids leading zeros.
	if i == 0 || i > 19 || i > 1 && b[0] == '0' {
		return 0, b, false
	}
	return n, b[i:], true
}

// Text reads a string that needs no decoding, and returns it without its quotes.
func Text(b []byte) (text, rest []byte, ok bool) {
	if len(b) < 2 || b[0] != '"' {
		return nil, b, false
	}
	n := bytes.IndexByte(b[1:], '"') + 1
	if n == 0 || !IsPlain(b[1:n]) {
		return nil, b, false
	}
	return b[1:n], b[n+1:], true
}

// IsPlain reports whether s is the same in a JSON string: printable ASCII without quotes and
// backslashes.
func IsPlain[S []byte | string](s S) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c >= utf8.RuneSelf-1 || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// Value reads a value of any kind. It does not recurse, so nesting needs no stack.
func Value(b []byte) (value, rest []byte, ok bool) {
	n := Extent(b)
	if value = b[:n]; !IsCommon(value) && (!json.Valid(value) || !utf8.Valid(value)) {
		return nil, b, false
	}
	return value, b[n:], true
}

// IsCommon reports whether raw is certainly JSON without white space: an integer, a string without
// escapes, null, true or false. Most values are.
func IsCommon(raw []byte) bool {
	if _, rest, ok := Text(raw); ok {
		return len(rest) == 0
	}
	if _, rest, ok := Number(raw); ok {
		return len(rest) == 0
	}
	return string(raw) == "null" || string(raw) == "true" || string(raw) == "false"
}

// Extent returns the length of the value at the beginning of b, if that is a value at all.
func Extent(b []byte) int {
	depth := 0
	for i := 0; i < len(b); i++ {
		switch b[i] {
		case '"':
			for i++; i < len(b) && b[i] != '"'; i++ {
				if b[i] == '\\' {
					i++
				}
			}
			if i >= len(b) {
				return 0
			}
		case '{', '[':
			depth++
			continue
		case '}', ']':
			if depth--; depth < 0 {
				return i
			}
		case ',', ' ', ':':
			if depth == 0 {
				return i
			}
			continue
		default:
			continue // a character of a number or a word, which ends before the next delimiter
		}
		if depth == 0 {
			return i + 1
		}
	}
	return len(b)
}
