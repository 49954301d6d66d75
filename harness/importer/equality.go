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

// plainText returns the canonical text of a value: 5 for 5, "5" and 5.0.
func plainText(value []byte) string {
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

// same reports whether two values are equal, ignoring their spelling.
func same(a, b []byte) bool { return plainText(orNull(a)) == plainText(orNull(b)) }

// nullAnswers converts answers such as "nil" to null, unless that string was written.
func nullAnswers(all []*call) {
	written := map[string]bool{}
	isNullWord := func(value []byte) bool {
		return len(value) > 0 && value[0] == '"' && formats.IsNullWord(textOf(value))
	}
	for _, c := range all {
		if value := c.written(); isNullWord(value) {
			written[textOf(value)] = true
		}
	}
	for _, c := range all {
		if reads(c.f) && isNullWord(c.answer) && !written[textOf(c.answer)] {
			c.answer = nil
		}
	}
}

// canonicalize gives equal values the same spelling. Most histories are consistent already and do
// not change.
func (n *normalizer) canonicalize(all []*call) {
	s := n.spelling(all)
	if s == nil {
		return
	}
	for _, c := range all {
		if c.f != "etcd" { // etcd values are whole requests
			c.arg, c.answer = eachScalar(c.arg, s.write), eachScalar(c.answer, s.write)
		}
	}
	if s.changed {
		n.note("some numbers are quoted in the file: strings of digits count as numbers")
	}
}

// spelling describes the canonical spelling of a history's values.
type spelling struct {
	texts   bool            // values are appended to, so all are strings
	numbers bool            // values are added up, so all are numbers
	bare    map[string]bool // values that appear unquoted, to which their quoted forms are equal
	changed bool            // a string was converted to another type
}

// spelling chooses the spelling of values. It returns nil if they need no change.
func (n *normalizer) spelling(all []*call) *spelling {
	s := &spelling{bare: map[string]bool{}}
	adds, sums, several := false, false, false
	for _, c := range all {
		s.texts = s.texts || c.f == "append" && !n.lists
		s.numbers = s.numbers || isCounterStep(c.f) || c.f == "transfer"
		adds, sums = adds || c.f == "add" && !n.lists, sums || reads(c.f) && isScalar(c.answer)
		for scalar := range c.scalars() {
			several = several || scalar[0] == '"' && isPrinted(scalar) ||
				scalar[0] != '"' && plainText(scalar) != string(scalar)
		}
	}
	if s.numbers = s.numbers || adds && sums; !several && !s.texts {
		return nil
	}
	note := func(scalars iter.Seq[[]byte]) {
		for scalar := range scalars {
			if scalar[0] != '"' {
				s.bare[plainText(scalar)] = true
			}
		}
	}
	note(scalarsIn(formats.CellValue(n.opts.Initial)))
	for _, c := range all {
		note(c.scalars())
	}
	return s
}

// write returns the canonical spelling of a scalar.
func (s *spelling) write(scalar []byte) []byte {
	plain, isText := plainText(scalar), scalar[0] == '"'
	switch {
	case s.texts && !isText:
		return ednjson.Quote(scalar)
	case s.texts, isText && !s.bare[plain] && (!s.numbers || !isPrinted(scalar)):
		return scalar
	}
	s.changed = s.changed || isText
	return []byte(plain)
}

// isPrinted reports whether a string holds a number, true or false.
func isPrinted(text []byte) bool {
	plain := plainText(text)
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

// eachScalar returns value with how applied to every scalar in it.
func eachScalar(value []byte, how func([]byte) []byte) []byte {
	switch {
	case isNull(value):
		return value
	case isScalar(value):
		return how(value)
	}
	out := []byte{value[0]}
	for name, inner := range ednjson.Members(value) {
		if len(out) > 1 {
			out = append(out, ',')
		}
		if value[0] == '{' {
			out = fmt.Appendf(out, `"%s":`, name)
		}
		out = append(out, eachScalar(inner, how)...)
	}
	return append(out, value[0]+2) // the closing bracket
}
