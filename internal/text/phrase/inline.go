package phrase

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"
)

// inlineLength is how many characters of a key or a value a sentence shows.
const inlineLength = 48

// Inline returns a key, a value or a name for use in a sentence: on one line, and without its
// middle if it is long.
func Inline(s string) string {
	if runes := []rune(s); len(runes) > inlineLength {
		s = string(runes[:inlineLength/2]) + "…" + string(runes[len(runes)-inlineLength/2+1:])
	}
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		return strconv.Quote(s)
	}
	return s
}

// InlineKey is [Inline] for a key, which is empty in a history of a single object.
func InlineKey(key string) string { return cmp.Or(Inline(key), "the key") }

// InlineValues is [Inline] for what a read returned: "no value", "5", "[5 6]". It shows only the
// end of a long list.
func InlineValues(values []string) string {
	const maxShown = 4
	var shown []string
	for _, v := range values[max(0, len(values)-maxShown):] {
		shown = append(shown, Inline(v))
	}
	switch list := strings.Join(shown, " "); {
	case len(values) <= 1:
		return cmp.Or(list, "no value")
	case len(values) > maxShown:
		return "[… " + list + "] (" + Count(len(values), "element") + ")"
	default:
		return "[" + list + "]"
	}
}

// OnNode returns " on " followed by the name of a node, or "" if the node is unknown.
func OnNode(node string) string {
	if node == "" {
		return ""
	}
	return " on " + Inline(node)
}
