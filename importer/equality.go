package importer

import (
	"fmt"
	"iter"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// This file is the one place that decides whether two values are equal. Programs write one value in
// several ways: after a write of 5, a store may return "5" or 5.0. Models compare the JSON of
// values byte by byte, so [normalizer.canonicalize] gives equal values the same spelling.

// canonicalText returns a JSON value without quotes and in its shortest form: 5 for 5, "5" and 5.0.
func canonicalText(value []byte) string {
	content := textOf(value)
	switch {
	case content == "True" || content == "False": // as Python prints them
		return strings.ToLower(content)
	case content == "" || content[0] != '-' && (content[0] < '0' || content[0] > '9'):
	case strings.Contains(content, ".") && numeral.MatchString(content):
		return strings.TrimSuffix(strings.TrimRight(content, "0"), ".")
	case value[0] != '"' && strings.ContainsAny(content, "eE"): // R writes 100000 as 1e+05
		n, err := strconv.ParseFloat(content, 64)
		if err == nil && n == math.Trunc(n) && math.Abs(n) < 1<<53 {
			return strconv.FormatInt(int64(n), 10)
		}
	}
	return content
}

// numeral matches a decimal number. It does not match leading zeros, because a string such as "007"
// is an identifier that must stay different from the number 7.
var numeral = regexp.MustCompile(`^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?$`)

// sameValue reports whether two values are equal, ignoring their spelling.
func sameValue(a, b []byte) bool { return canonicalText(orNull(a)) == canonicalText(orNull(b)) }

// replaceNullWords converts read results such as "nil" to null. It keeps such a string if some
// operation wrote it, since the string is then a real value.
func replaceNullWords(all []*call) {
	written := map[string]bool{}
	isNullWord := func(value []byte) bool {
		return len(value) > 0 && value[0] == '"' && formats.IsNullWord(textOf(value))
	}
	for _, c := range all {
		if value := c.writtenValue(); isNullWord(value) {
			written[textOf(value)] = true
		}
	}
	for _, c := range all {
		if isRead(c.f) && isNullWord(c.answer) && !written[textOf(c.answer)] {
			c.answer = nil
		}
	}
}

// canonicalize gives equal values the same spelling. Most histories are consistent already and do
// not change.
func (n *normalizer) canonicalize(all []*call) {
	s := n.chooseSpelling(all)
	if s == nil {
		return
	}
	for _, c := range all {
		if c.f != "etcd" { // etcd values are whole requests
			c.arg, c.answer = mapScalars(c.arg, s.canonical), mapScalars(c.answer, s.canonical)
		}
	}
	if s.removedQuotes {
		n.addNote("some numbers are quoted in the file: strings of digits count as numbers")
	}
}

// spelling describes the canonical spelling of a history's values.
type spelling struct {
	// allStrings is set if operations append to strings. Every value must then be a string.
	allStrings bool
	// allNumbers is set if operations add up values. Every quoted number then becomes a number.
	allNumbers bool
	// unquoted holds the values that appear without quotes somewhere in the history. If it holds 5,
	// the string "5" becomes the number 5.
	unquoted map[string]bool
	// removedQuotes is set once a string has been converted to a number or a boolean.
	removedQuotes bool
}

// chooseSpelling chooses the spelling of values. It returns nil if they need no change.
func (n *normalizer) chooseSpelling(all []*call) *spelling {
	s := &spelling{unquoted: map[string]bool{}}
	hasAdds, readsScalars, hasOddSpellings := false, false, false
	for _, c := range all {
		s.allStrings = s.allStrings || c.f == "append" && !n.readsLists
		s.allNumbers = s.allNumbers || isCounterStep(c.f) || c.f == "transfer"
		hasAdds = hasAdds || c.f == "add" && !n.readsLists
		readsScalars = readsScalars || isRead(c.f) && isScalar(c.answer)
		for scalar := range c.scalars() {
			hasOddSpellings = hasOddSpellings || scalar[0] == '"' && isQuotedLiteral(scalar) ||
				scalar[0] != '"' && canonicalText(scalar) != string(scalar)
		}
	}
	isCounter := hasAdds && readsScalars // reads of a set would return lists
	s.allNumbers = s.allNumbers || isCounter
	if !hasOddSpellings && !s.allStrings {
		return nil
	}
	addUnquoted := func(scalars iter.Seq[[]byte]) {
		for scalar := range scalars {
			if scalar[0] != '"' {
				s.unquoted[canonicalText(scalar)] = true
			}
		}
	}
	addUnquoted(scalarsIn(formats.CellValue(n.opts.Initial)))
	for _, c := range all {
		addUnquoted(c.scalars())
	}
	return s
}

// canonical returns the canonical spelling of a scalar.
func (s *spelling) canonical(scalar []byte) []byte {
	content, isString := canonicalText(scalar), scalar[0] == '"'
	switch {
	case s.allStrings && !isString:
		return ednjson.Quote(scalar)
	case s.allStrings:
		return scalar
	case isString && !s.unquoted[content] && (!s.allNumbers || !isQuotedLiteral(scalar)):
		return scalar // nothing suggests that the string stands for another type
	}
	s.removedQuotes = s.removedQuotes || isString
	return []byte(content)
}

// isQuotedLiteral reports whether a string holds a number, true or false.
func isQuotedLiteral(quoted []byte) bool {
	unquoted := canonicalText(quoted)
	return isBool([]byte(unquoted)) || numeral.MatchString(unquoted)
}

// scalars iterates over all scalars in the argument and the answer of an operation.
func (c *call) scalars() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, value := range [][]byte{c.arg, c.answer} {
			for scalar := range scalarsIn(value) {
				if !yield(scalar) {
					return
				}
			}
		}
	}
}

// scalarsIn iterates over all scalars in value.
func scalarsIn(value []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if isScalar(value) {
			yield(value)
			return
		}
		for _, inner := range ednjson.Members(value) {
			for scalar := range scalarsIn(inner) {
				if !yield(scalar) {
					return
				}
			}
		}
	}
}

// mapScalars returns value with convert applied to every scalar in it.
func mapScalars(value []byte, convert func([]byte) []byte) []byte {
	switch {
	case isNull(value):
		return value
	case isScalar(value):
		return convert(value)
	}
	out := []byte{value[0]}
	for name, inner := range ednjson.Members(value) {
		if len(out) > 1 {
			out = append(out, ',')
		}
		if value[0] == '{' {
			out = fmt.Appendf(out, `"%s":`, name)
		}
		out = append(out, mapScalars(inner, convert)...)
	}
	return append(out, value[0]+2) // in ASCII, ] and } come two after [ and {
}
