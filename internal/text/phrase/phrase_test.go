package phrase

import "testing"

func TestCountDoesNotGroupDigits(t *testing.T) {
	for n, want := range map[int]string{1: "1 entry", 999: "999 entries", 1234567: "1234567 entries"} {
		if got := Count(n, "entry"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
