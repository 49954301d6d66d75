package judge

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// classCounts returns text such as "phantom: 1, stale read: 3".
func classCounts(classes map[string]int) (text string) {
	for i, class := range slices.Sorted(maps.Keys(classes)) {
		if i > 0 {
			text += ", "
		}
		text += fmt.Sprintf("%s: %d", class, classes[class])
	}
	return text
}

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
	return " on " + node
}

// Capitalized returns s, which must begin with a lower-case ASCII letter, with a capital.
func Capitalized(s string) string { return string(s[0]-'a'+'A') + s[1:] }
