// Package textfile decodes the files that users supply. A file is UTF-8, or what its byte order
// mark announces. No encoding is guessed, and no invalid byte is replaced.
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// The causes of an [Error].
var (
	ErrNotUTF8 = errors.New("this is not UTF-8 text; if it is Windows-1252, convert the file with " +
		"`iconv -f WINDOWS-1252 -t UTF-8`")
	// ErrCut means that the file ends with the first bytes of a character.
	ErrCut = fmt.Errorf("the file is cut short, or %w", ErrNotUTF8)
	errNUL = errors.New("this is not UTF-8 text: it has NUL bytes; if it is UTF-16 without a byte " +
		"order mark, convert the file with `iconv -f UTF-16LE -t UTF-8` (or -f UTF-16BE)")
	errUTF16 = errors.New("the byte order mark announces UTF-16, but a character is invalid or was " +
		"replaced by U+FFFD; save the original text as UTF-8")
	errCR = errors.New("there is a carriage return (CR) without a line feed; convert the file with " +
		"`tr '\\r' '\\n'`")
)

// Error says which line of a file cannot be decoded, why, and how to convert the file.
type Error struct {
	Path  string // empty for a stream
	Line  int
	Cause error
}

func (e *Error) Error() string {
	if e.Path == "" {
		return fmt.Sprintf("line %d: %v", e.Line, e.Cause)
	}
	return fmt.Sprintf("%s:%d: %v", e.Path, e.Line, e.Cause)
}

// Unwrap returns e.Cause.
func (e *Error) Unwrap() error { return e.Cause }

// Decode returns the text of the file path, whose content is raw. Errors start with the path.
func Decode(path string, raw []byte) (string, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(raw)))
	if e, ok := errors.AsType[*Error](err); ok {
		e.Path = path
	}
	return string(text), err
}

// NewReader returns the text of in as UTF-8 without a byte order mark. At the first line that
// cannot be decoded, reading ends with an [*Error].
func NewReader(in io.Reader) io.Reader {
	buf := bufio.NewReader(in)
	mark, _ := buf.Peek(2) // the next read fails again
	v := &validator{wasUTF16: string(mark) == "\xff\xfe" || string(mark) == "\xfe\xff"}
	return transform.NewReader(buf, transform.Chain(unicode.BOMOverride(transform.Nop), v))
}

// validator is a transformer that copies decoded text, and counts lines for its errors.
type validator struct {
	transform.NopResetter
	wasUTF16 bool
	lines    int  // the number of complete lines
	last     byte // the last byte that was copied
}

// Transform implements [transform.Transformer].
func (v *validator) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	n, _, err := encoding.UTF8Validator.Transform(dst, src, atEOF)
	for part := range bytes.Lines(src[:n]) {
		if cause := v.check(part); cause != nil {
			return nSrc, nSrc, &Error{Line: v.lines + 1, Cause: cause}
		}
		nSrc += len(part)
		if v.last = part[len(part)-1]; v.last == '\n' {
			v.lines++
		}
	}
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = &Error{Line: v.lines + 1, Cause: ErrNotUTF8}
		if !utf8.FullRune(src[n:]) {
			err = &Error{Line: v.lines + 1, Cause: ErrCut}
		}
	}
	return n, n, err
}

// check returns why a line, or a part of one, would be misread although it is valid UTF-8. UTF-16
// has a NUL after each line feed. Elsewhere after the first line, NUL and CR may be data: Clojure
// prints NUL unescaped, and logs have progress bars.
func (v *validator) check(part []byte) error {
	switch {
	case v.last == '\n' && part[0] == 0, v.lines == 0 && bytes.IndexByte(part, 0) >= 0:
		return errNUL
	case v.lines == 0 && bytes.IndexByte(bytes.TrimRight(part, "\r\n"), '\r') >= 0:
		return errCR
	case v.wasUTF16 && bytes.ContainsRune(part, utf8.RuneError): // the decoder replaces silently
		return errUTF16
	}
	return nil
}
