package textfile

import (
	"io"
	"strings"
	"testing"
)

func TestTextIsDecoded(t *testing.T) {
	long := strings.Repeat("€\x00", 9000) // characters straddle the buffers
	for _, c := range []struct{ name, file, want string }{
		{"UTF-8", "n: ä\r\n", "n: ä\r\n"},
		{"UTF-8 with a byte order mark", "\ufeffn: ä\n", "n: ä\n"},
		{"UTF-16, little end first", "\xff\xfen\x00:\x00 \x00\xe4\x00\n\x00", "n: ä\n"},
		{"UTF-16, big end first", "\xfe\xff\x00n\xd8\x3d\xde\x00\x00\n", "n😀\n"},
		{"NUL and U+FFFD as data", "a\r\r\nb\x00c\ufffd\n", "a\r\r\nb\x00c\ufffd\n"},
		{"a progress bar", "a\n1 %\r2 %\n", "a\n1 %\r2 %\n"},
		{"a long line", "\n" + long, "\n" + long},
		{"nothing", "", ""},
	} {
		if got, err := Decode("f", []byte(c.file)); err != nil || got != c.want {
			t.Errorf("%s: got %.40q, %v", c.name, got, err)
		}
	}
}

func TestErrorsNameTheLineAndTheConversion(t *testing.T) {
	lines := strings.Repeat("ä: 1\n", 50_000)
	for _, c := range []struct{ name, file, line, want string }{
		{"Windows-1252", "a: 1\nn\xe4me: 1", "2", "iconv -f WINDOWS-1252 -t UTF-8"},
		{"far into the file", lines + "\xe4: 1\n", "50001", "iconv -f WINDOWS-1252"},
		{"after a UTF-8 mark", "\ufeff\xe4: 1", "1", "iconv -f WINDOWS-1252"},
		{"half a character", "a\nb\xe2\x82", "2", "cut short"},
		{"UTF-16LE without a mark", "a\x00\xe4\x00", "1", "iconv -f UTF-16LE -t UTF-8"},
		{"UTF-16BE without a mark", "\x00a\x00:", "1", "UTF-16BE"},
		{"UTF-16 appended to UTF-8", "a\nb\x00\n\x00c\x00", "3", "NUL bytes"},
		{"half a surrogate pair", "\xff\xfe\n\x00\x00\xd8a\x00", "2", "announces UTF-16"},
		{"lone CRs", "a\rb\r", "1", `tr '\r' '\n'`},
	} {
		_, err := Decode("f", []byte(c.file))
		if err == nil || !strings.HasPrefix(err.Error(), "f:"+c.line+": ") ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want line %s and %q", c.name, err, c.line, c.want)
		}
	}
}

func TestTextBeforeAnErrorIsReturned(t *testing.T) {
	want := strings.Repeat("a line\n", 5000)
	got, err := io.ReadAll(NewReader(strings.NewReader(want + "\xe2\x82")))
	if err == nil || string(got) != want {
		t.Errorf("got %d of %d bytes, and %v", len(got), len(want), err)
	}
}
