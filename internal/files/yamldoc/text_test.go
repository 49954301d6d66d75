package yamldoc

import (
	"os"
	"strings"
	"testing"
)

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
