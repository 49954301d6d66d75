package terminal

import (
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Clip shortens s to n characters, with an ellipsis if it was longer.
func Clip(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-3]) + "..."
	}
	return s
}

// PrintNotes prints each note on a line of its own.
func PrintNotes(w io.Writer, notes []string) {
	for _, n := range notes {
		fmt.Fprintf(w, "note: %s\n", n)
	}
}

// Count returns a number with its noun, such as "1 run" or "2 runs".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// FirstLine returns the sanitized first line of a finding, a reason or an error: its summary.
func FirstLine(text string) string { return Sanitize(phrase.FirstLine(text)) }
