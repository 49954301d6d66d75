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

// SanitizedFirstLine returns the sanitized first line of a finding, a reason or an error: its
// summary.
func SanitizedFirstLine(text string) string { return Sanitize(phrase.FirstLine(text)) }
