package importer

import (
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file alone decides whether two values are the same. Programs write one value in several
// ways: where 5 was written, a store may answer "5" or 5.0. Models compare values by their texts,
// so that [builder.alike] writes equal ones in one way.

// plainText is what a value says, however it is written: 5 for 5, "5" and 5.0.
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

// numeral is a number as texts have it. 007 is none, but a name.
var numeral = regexp.MustCompile(`^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?$`)

// same says whether two values say the same.
func same(a, b []byte) bool { return plainText(orNull(a)) == plainText(orNull(b)) }

// nullAnswers makes null of answers such as "nil", unless such a text was written.
func nullAnswers(all []*call) {
	written := map[string]bool{}
	saysNothing := func(value []byte) bool {
		return len(value) > 0 && value[0] == '"' && slices.Contains(nothings, textOf(value))
	}
	for _, c := range all {
		if value := c.written(); saysNothing(value) {
			written[textOf(value)] = true
		}
	}
	for _, c := range all {
		if reads(c.f) && saysNothing(c.answer) && !written[textOf(c.answer)] {
			c.answer = nil
		}
	}
}

// alike writes equal values in one way, and changes few histories: most write each value in one
// way.
func (b *builder) alike(all []*call) {
	s := b.spelling(all)
	if s == nil {
		return
	}
	for _, c := range all {
		if c.f != "etcd" { // whose values are whole requests
			c.arg, c.answer = eachScalar(c.arg, s.write), eachScalar(c.answer, s.write)
		}
	}
	if s.changed {
		b.note("some numbers are texts in the file: texts of digits count as numbers")
	}
}

// spelling is how the values of a history are to be written.
type spelling struct {
	texts   bool            // something is appended to values, so that all are texts
	numbers bool            // values are added up, so that all are numbers
	bare    map[string]bool // what stands somewhere without quotes: a text that says it is the same
	changed bool            // a text became something else
}

// spelling finds out how to write values; it is nil if they can stay as they are.
func (b *builder) spelling(all []*call) *spelling {
	s := &spelling{bare: map[string]bool{}}
	adds, sums, several := false, false, false
	for _, c := range all {
		s.texts = s.texts || c.f == "append" && !b.lists
		s.numbers = s.numbers || isStep(c.f) || c.f == "transfer"
		adds, sums = adds || c.f == "add" && !b.lists, sums || reads(c.f) && isScalar(c.answer)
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
	note(scalarsIn(cellValue(b.opts.Initial)))
	for _, c := range all {
		note(c.scalars())
	}
	return s
}

// write is a value as all that are the same are written.
func (s *spelling) write(scalar []byte) []byte {
	plain, isText := plainText(scalar), scalar[0] == '"'
	switch {
	case s.texts && !isText:
		return quoted(scalar)
	case s.texts, isText && !s.bare[plain] && (!s.numbers || !isPrinted(scalar)):
		return scalar
	}
	s.changed = s.changed || isText
	return []byte(plain)
}

// isPrinted says whether a text prints a number, true or false.
func isPrinted(text []byte) bool {
	plain := plainText(text)
	return isTruth([]byte(plain)) || numeral.MatchString(plain)
}

// scalars gives the values that an operation wrote or found, and those within them.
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

// scalarsIn gives a value, or all values within it.
func scalarsIn(value []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if isScalar(value) {
			yield(value)
			return
		}
		for _, inner := range members(value) {
			for scalar := range scalarsIn(inner) {
				if !yield(scalar) {
					return
				}
			}
		}
	}
}

// eachScalar changes a value, or all values within it.
func eachScalar(value []byte, how func([]byte) []byte) []byte {
	switch {
	case isNull(value):
		return value
	case isScalar(value):
		return how(value)
	}
	out := []byte{value[0]}
	for name, inner := range members(value) {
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
