package pod

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// writes keeps each write.
type writes []string

func (w *writes) Write(p []byte) (int, error) {
	*w = append(*w, string(p))
	return len(p), nil
}

func TestALogGetsCompleteLines(t *testing.T) {
	var got writes
	l := Lines{Log: &got}
	for _, chunk := range []string{"a", "b\nc\nd", "\n", "e\n", "f"} {
		if err := l.Add([]byte(chunk)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(l.End(), l.End()); err != nil {
		t.Fatal(err)
	}
	if want := []string{"ab\nc\n", "d\n", "e\n", "f\n"}; !slices.Equal(got, want) {
		t.Errorf("wrote %q, want %q", got, want)
	}
}

func TestALineWithoutAnEndIsSplit(t *testing.T) {
	var got writes
	l := Lines{Log: &got}
	for range 9 {
		if err := l.Add(bytes.Repeat([]byte("x"), maxLineBytes/4)); err != nil {
			t.Fatal(err)
		}
	}
	if len(got) != 2 || len(got[1]) != maxLineBytes+1 || len(l.partial) != maxLineBytes/4 {
		t.Errorf("wrote %d lines and kept %d bytes, want 2 and %d",
			len(got), len(l.partial), maxLineBytes/4)
	}
}
