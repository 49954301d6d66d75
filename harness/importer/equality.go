package importer

import (
	"fmt"
	"iter"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/harness/importer/internal/formats"
)

// This file is the one place that decides whether two values are equal. Programs write one value in
// several ways: after a write of 5, a store may return "5" or 5.0. Models compare values as text,
// so [normalizer.canonicalize] gives equal values the same spelling.

// canonicalText returns the canonical text of a value: 5 for 5, "5" and 5.0.
func canonicalText(value []byte) string {
	text := textOf(value)
	switch {
	case text == "True" || text == "False": // as Python prints them
		return strings.ToLower(text)
	case text == "" || text[0] != '-' && (text[0] < '0' || text[0] > '9'):
	case strings.Contains(text, ".") && numeral.MatchString(text):
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	case value[0] != '"' && strings.ContainsAny(text, "eE"): // R writes 100000 as 1e+05
		n, err := strconv.ParseFloat(text, 64)
		if err == nil && n == math.Trunc(n) && math.Abs(n) < 1<<53 {
			return strconv.FormatInt(int64(n), 10)
		}
	}
	return text
}

// numeral matches a number inside a string. 007 is a name, not a number.
var numeral = regexp.MustCompile(`^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?$`)

// sameValue reports whether two values are equal, ignoring their spelling.
func sameValue(a, b []byte) bool { return canonicalText(orNull(a)) == canonicalText(orNull(b)) }

// replaceNullWords converts answers such as "nil" to null, unless that string was written.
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
	if s.changed {
		n.addNote("some numbers are quoted in the file: strings of digits count as numbers")
	}
}

// spelling describes the canonical spelling of a history's values.
type spelling struct {
	allStrings bool            // values are appended to, so all are strings
	allNumbers bool            // values are added up, so all are numbers
	unquoted   map[string]bool // values that appear unquoted, to which their quoted forms are equal
	changed    bool            // a string was converted to another type
}

// chooseSpelling chooses the spelling of values. It returns nil if they need no change.
func (n *normalizer) chooseSpelling(all []*call) *spelling {
	s := &spelling{unquoted: map[string]bool{}}
	adds, sums, hasVariants := false, false, false
	for _, c := range all {
		s.allStrings = s.allStrings || c.f == "append" && !n.readsLists
		s.allNumbers = s.allNumbers || isCounterStep(c.f) || c.f == "transfer"
		adds, sums = adds || c.f == "add" && !n.readsLists, sums || isRead(c.f) && isScalar(c.answer)
		for scalar := range c.scalars() {
			hasVariants = hasVariants || scalar[0] == '"' && isQuotedLiteral(scalar) ||
				scalar[0] != '"' && canonicalText(scalar) != string(scalar)
		}
	}
	if s.allNumbers = s.allNumbers || adds && sums; !hasVariants && !s.allStrings {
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
	plain, isText := canonicalText(scalar), scalar[0] == '"'
	switch {
	case s.allStrings && !isText:
		return ednjson.Quote(scalar)
	case s.allStrings, isText && !s.unquoted[plain] && (!s.allNumbers || !isQuotedLiteral(scalar)):
		return scalar
	}
	s.changed = s.changed || isText
	return []byte(plain)
}

// isQuotedLiteral reports whether a string holds a number, true or false.
func isQuotedLiteral(text []byte) bool {
	plain := canonicalText(text)
	return isBool([]byte(plain)) || numeral.MatchString(plain)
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
	return append(out, value[0]+2) // the closing bracket
}
