package tail

import (
	"strings"
	"testing"
)

func TestABufferKeepsTheEnd(t *testing.T) {
	var b Buffer
	for range 3 {
		if n, err := b.Write([]byte(strings.Repeat("a", 3000))); n != 3000 || err != nil {
			t.Fatal(n, err)
		}
	}
	_, _ = b.Write([]byte("é the end\n"))
	if got := b.String(); len(got) != 4095 || !strings.HasSuffix(got, "aé the end") {
		t.Errorf("got %d bytes, …%q", len(got), got[len(got)-20:])
	}
	small := Buffer{MaxBytes: 4}
	_, _ = small.Write([]byte("aé end"))
	_, _ = small.Write([]byte("ing"))
	if got := small.String(); got != "ding" {
		t.Errorf("got %q", got)
	}
}
