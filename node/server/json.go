package server

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// isText reports whether a JSON document is valid UTF-8 and has no \u escape of an unpaired
// surrogate. encoding/json would replace either with U+FFFD, which is not what the client sent.
func isText(doc []byte) bool {
	if !utf8.Valid(doc) {
		return false
	}
	for {
		i := bytes.IndexByte(doc, '\\')
		if i < 0 {
			return true
		}
		doc = doc[i:]
		r, size := escaped(doc)
		if utf16.IsSurrogate(r) {
			low, n := escaped(doc[size:])
			if utf16.DecodeRune(r, low) == utf8.RuneError {
				return false
			}
			size += n
		}
		doc = doc[size:]
	}
}

// escaped reads the escape sequence at the start of doc; r is 0 unless it is a \u.
func escaped(doc []byte) (r rune, size int) {
	if len(doc) < 6 || doc[0] != '\\' || doc[1] != 'u' {
		return 0, min(2, len(doc))
	}
	n, err := strconv.ParseUint(string(doc[2:6]), 16, 16)
	if err != nil {
		return 0, 2 // invalid JSON, which the decoder will report
	}
	return rune(n), 6
}

const hexDigits = "0123456789abcdef"

// appendJSONString appends s as a JSON string. Invalid UTF-8 becomes U+FFFD, as in encoding/json;
// requests are JSON themselves, so this does not occur.
func appendJSONString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c < utf8.RuneSelf {
			i++
			continue
		}
		if c < utf8.RuneSelf {
			b = append(b, s[start:i]...)
			switch c {
			case '"', '\\':
				b = append(b, '\\', c)
			case '\n':
				b = append(b, '\\', 'n')
			case '\t':
				b = append(b, '\\', 't')
			default:
				b = append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
			}
			i++
			start = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && size == 1 {
			b = append(append(b, s[start:i]...), `\ufffd`...)
			start = i + 1
		}
		i += size
	}
	return append(append(b, s[start:]...), '"')
}
