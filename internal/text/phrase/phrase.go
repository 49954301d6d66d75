// Package phrase formats times, counts and lists for the sentences of findings and reports.
package phrase

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// Time formats a time of the run.
func Time(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// TimeApart is [Time], but with microseconds if t would otherwise look the same as other.
func TimeApart(t, other time.Duration) string {
	if Time(t) == Time(other) {
		return fmt.Sprintf("%.6f s", t.Seconds())
	}
	return Time(t)
}

// Count formats a number of things: "1 node", "3 nodes", "12345 entries". Digits are not
// grouped, like those of the indices and values in the same sentences.
func Count(n int, singular string) string {
	s := fmt.Sprint(n)
	if n == 1 {
		return s + " " + singular
	}
	if stem, entry := strings.CutSuffix(singular, "entry"); entry {
		return s + " " + stem + "entries"
	}
	return s + " " + singular + "s"
}

// List joins names: "a, b and c".
func List(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// Truncate shortens s to at most limit characters, ending it with an ellipsis if it was longer.
func Truncate(s string, limit int) string {
	runes := []rune(s)
	if len(runes) <= limit {
		return s
	}
	return string(runes[:limit-1]) + "…"
}

// Capitalize returns s with its first letter in upper case.
func Capitalize(s string) string {
	_, size := utf8.DecodeRuneInString(s)
	return strings.ToUpper(s[:size]) + s[size:]
}

// FirstLine returns the summary of a finding, a reason or an error, without the evidence below it.
func FirstLine(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	return first
}
