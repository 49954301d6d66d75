package phrase

import (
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
