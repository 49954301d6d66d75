package importer

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// kinds is a set of JSON types.
type kinds uint8

const (
	kindNumber kinds = 1 << iota
	kindString
	kindList
	kindOther
)

func (k kinds) String() string {
	var names []string
	for i, name := range []string{"numbers", "texts", "lists", "other values"} {
		if k&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " and ")
}

func kindOf(value []byte) kinds {
	switch c := value[0]; {
	case c == '"':
		return kindString
	case c == '[':
		return kindList
	case c != '-' && (c < '0' || c > '9'):
		return kindOther
	}
	return kindNumber
}

// valueSet holds the values that operations wrote, or the values that they read.
type valueSet struct {
	kinds
	values map[string]bool
	first  *call
}

func (set *valueSet) add(c *call, value []byte) {
	if isNull(value) {
		return
	}
	if set.first == nil {
		set.first, set.values = c, map[string]bool{}
	}
	set.kinds |= kindOf(value)
	set.values[canonicalText(value)] = true
}

// example returns the first value in lexical order.
func (set *valueSet) example() string { return slices.Min(slices.Collect(maps.Keys(set.values))) }

// checkValueTypes checks that written and read values are comparable. If no read value has the type
// of a written value and the reason is unknown, a seemingly impossible operation may be legal, so
// checkValueTypes records a doubt.
func (n *normalizer) checkValueTypes(all []*call) {
	var written, read valueSet
	readsMatchWrites := false // a read returned a written value, or a sum of written values
	for _, c := range all {
		answer, value := c.answer, c.writtenValue()
		if p, isList := splitList(answer); isList && (n.readsLists || c.f == "drain") {
			answer = p.items[0] // nil if there is none
		}
		if isCounterStep(c.f) && isNull(value) {
			value = []byte("1")
		}
		switch {
		case isRead(c.f):
			read.add(c, answer)
		case roleOf(c.f) == roleWrite || c.f == "cas":
			written.add(c, value)
			readsMatchWrites = readsMatchWrites || c.f == "append" || isCounterStep(c.f) ||
				c.f == "add" && !n.readsLists
		}
	}
	for value := range read.values {
		readsMatchWrites = readsMatchWrites || written.values[value]
	}
	const scalars = kindNumber | kindString
	someReadsAreLists := read.kinds&kindList != 0 && read.kinds != kindList &&
		written.kinds&kindList == 0
	switch allKinds := written.kinds | read.kinds; {
	case written.first == nil || read.first == nil:
	case !readsMatchWrites && (written.kinds&read.kinds != 0 || allKinds&^scalars == 0) &&
		(len(read.values) > 1 || len(n.unrecognised) > 0):
		n.out.addDoubt(Doubt{Line: read.first.endLocation().line, Invalid: true,
			Hint: "--map 'value=… answer=…' can convert them to the same form",
			Text: fmt.Sprintf("the values that were read, such as %.40q, were never written, and the "+
				"values that were written, such as %.40q, were never read", read.example(), written.example())})
	case !someReadsAreLists && written.kinds&read.kinds != 0, allKinds&^scalars == 0:
	case read.kinds == kindList && written.kinds&^scalars == 0 &&
		(n.opts.Model == "" || strings.Contains(n.opts.Model, "set")):
		n.addNote("reads return lists of written values, so each write is checked as an add to a set")
		for _, c := range all {
			if c.f == "write" || c.f == "put" {
				c.saveOriginal()
				c.f = "add"
			}
		}
	default: // the types cannot be compared
		n.out.addDoubt(Doubt{Line: 1, Invalid: true,
			Hint: "--map 'value=…' or 'answer=…' can convert them to the same form",
			Text: fmt.Sprintf("the written values are %v, but the read values are %v", written.kinds,
				read.kinds)})
	}
}

// textList matches a string that holds a list as databases and languages print it: {1,2} or [1 2].
var textList = regexp.MustCompile(`^"(?:\[[^\[\]{}:=]*\]|\{[^\[\]{}:=]*\})"$`)

// printedList returns the list that is printed in a string, or else value unchanged.
func printedList(value []byte) []byte {
	if !textList.Match(value) {
		return value
	}
	text := textOf(value)
	text = text[1 : len(text)-1]
	if list := formats.CellValue("[" + text + "]"); list[0] == '[' {
		return list
	}
	return slices.Concat([]byte{'['}, bytes.Join(valuesIn(text), []byte{','}), []byte{']'})
}

// parsePrintedLists converts answers that are printed lists to lists, unless such strings were also
// written. If it converts any, it treats {} as an empty list too.
func parsePrintedLists(all []*call) (converted bool) {
	if slices.ContainsFunc(all, func(c *call) bool { return textList.Match(c.arg) }) {
		return false
	}
	for _, c := range all {
		converted = converted || textList.Match(c.answer)
		c.answer = printedList(c.answer)
	}
	for _, c := range all {
		if converted && string(c.answer) == "{}" {
			c.answer = []byte("[]")
		}
	}
	return converted
}
