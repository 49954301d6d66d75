package render

import "github.com/raftcheck/raftcheck/internal/text/phrase"

// Wrap is [phrase.Wrap].
func Wrap(s string, width int) []string { return phrase.Wrap(s, width) }
