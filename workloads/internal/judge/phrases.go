package judge

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/history"
)

// shortLength is how many characters of a key or a value a sentence shows.
const shortLength = 48

// Short returns a key, a value or a name for use in a sentence: on one line, and without its middle
// if it is long.
func Short[T ~string | ~[]byte](text T) string {
	s := string(text)
	if runes := []rune(s); len(runes) > shortLength {
		s = string(runes[:shortLength/2]) + "…" + string(runes[len(runes)-shortLength/2+1:])
	}
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		return strconv.Quote(s)
	}
	return s
}

// Key returns the key of c after a preposition, such as " of k8", or "" if c has no key.
func (c *Operation) Key(preposition string) string {
	if c.Begin.Key == "" {
		return ""
	}
	return " " + preposition + " " + Short(c.Begin.Key)
}

// Server returns the node that served c, or "the store" if the node is unknown.
func (c *Operation) Server() string { return cmp.Or(Short(c.Begin.Node), "the store") }

// Time formats a time of the run for use in a sentence.
func Time(d time.Duration) string { return fmt.Sprintf("%.6f s", d.Seconds()) }

// Span formats the interval of a call for use in a sentence.
func Span(c history.Call) string {
	if c.To == history.Never {
		return "from " + Time(c.From) + " on"
	}
	return fmt.Sprintf("from %.6f to %s", c.From.Seconds(), Time(c.To))
}

// OnNode returns " on " and the node, or "" if the node is unknown.
func OnNode(node string) string {
	if node == "" {
		return ""
	}
	return " on " + Short(node)
}

// Capitalized returns s, which must begin with a lower-case ASCII letter, with a capital.
func Capitalized(s string) string { return string(s[0]-'a'+'A') + s[1:] }
