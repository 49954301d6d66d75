package yamldoc

import (
	"os"
	"strings"
	"testing"
)

func TestFileEncodings(t *testing.T) {
	for name, text := range map[string]string{
		"UTF-8":                        "n: ä\n",
		"UTF-8 with a byte order mark": "\ufeffn: ä\n",
		"UTF-16, little end first":     "\xff\xfen\x00:\x00 \x00\xe4\x00\n\x00",
		"UTF-16, big end first":        "\xfe\xff\x00n\x00:\x00 \x00\xe4\x00\n",
	} {
		if got, err := ReadText(write(t, text)); err != nil || got != "n: ä\n" {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// TestOtherFilesAreRefused has files that would keep a parser busy for minutes.
func TestOtherFilesAreRefused(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{strings.Repeat("nodes: 3\n", 200_000), "larger than 1 MiB"},
		{"a: 1\nn\xe4me: 1", ":2: this is not UTF-8 text"},
		{"a\x00:\x00 \x001\x00", ":1: this is not UTF-8 text"},
	} {
		_, err := ReadText(write(t, c.text))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.20q: got %v, want %q", c.text, err, c.want)
		}
	}
	if _, err := ReadText(os.DevNull); err != nil {
		t.Errorf("an empty file is left to the caller: %v", err)
	}
}
