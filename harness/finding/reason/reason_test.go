package reason

import (
	"fmt"
	"io"
	"testing"
)

func TestCodeOf(t *testing.T) {
	inner := &Error{Code: "no answer", Text: "n1 did not respond", Err: io.EOF}
	outer := &Error{Code: "gave up: " + inner.Text, Text: inner.Text + "; try again", Err: inner}
	for err, want := range map[error]string{
		io.EOF:                         "",
		inner:                          "no answer",
		fmt.Errorf("key k: %w", inner): "key k: no answer",
		outer:                          "gave up: no answer",
	} {
		if got := CodeOf(err); got != want {
			t.Errorf("CodeOf(%q) = %q, want %q", err, got, want)
		}
	}
}
