package opcheck

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Short is [phrase.Inline] for strings and raw JSON.
func Short[T ~string | ~[]byte](text T) string { return phrase.Inline(string(text)) }

// KeyPhrase returns the key of c after a preposition, such as " of k8", or "" if c has no key.
func (c *Operation) KeyPhrase(preposition string) string {
	if c.Begin.Key == "" {
		return ""
	}
	return " " + preposition + " " + Short(c.Begin.Key)
}

// Server returns the node that served c, or "the store" if the node is unknown.
func (c *Operation) Server() string { return cmp.Or(Short(c.Begin.Node), "the store") }

// Span formats the interval of a call for use in a sentence.
func Span(c history.Call) string {
	if c.To == history.Never {
		return "from " + phrase.Time(c.From) + " on"
	}
	return "from " + phrase.TimeApart(c.From, c.To) + " to " + phrase.TimeApart(c.To, c.From)
}
