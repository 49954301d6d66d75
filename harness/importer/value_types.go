package importer

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// kinds is a set of JSON types.
type kinds uint8

const (
	numbers kinds = 1 << iota
	words
	lists
	others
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
		return words
	case c == '[':
		return lists
	case c != '-' && (c < '0' || c > '9'):
		return others
	}
	return numbers
}

// valueSet holds the values that operations wrote, or the values that they read.
type valueSet struct {
	kinds
	values map[string]bool
	first  *call
}

func (e *valueSet) add(c *call, value []byte) {
	if isNull(value) {
		return
	}
	if e.first == nil {
		e.first, e.values = c, map[string]bool{}
	}
	e.kinds |= kindOf(value)
	e.values[plainText(value)] = true
}

// example returns the first value in lexical order.
func (e *valueSet) example() string { return slices.Min(slices.Collect(maps.Keys(e.values))) }

// reconcile checks that written and read values are comparable. If no read value has the type of a
// written one and the reason is unknown, a seemingly impossible operation may be legal, so
// reconcile records a doubt.
func (n *normalizer) reconcile(all []*call) {
	var gave, got valueSet
	common := false // values were read that had been written, or their sum
	for _, c := range all {
		answer, value := c.answer, c.written()
		if p, isList := split(answer); isList && (n.lists || c.f == "drain") {
			answer = p.all[0] // nil if there is none
		}
		if isStep(c.f) && isNull(value) {
			value = []byte("1")
		}
		switch {
		case reads(c.f):
			got.add(c, answer)
		case roleOf(c.f) == roleWrite || c.f == "cas":
			gave.add(c, value)
			common = common || c.f == "append" || isStep(c.f) || c.f == "add" && !n.lists
		}
	}
	for value := range got.values {
		common = common || gave.values[value]
	}
	const scalars = numbers | words
	mixed := got.kinds&lists != 0 && got.kinds != lists && gave.kinds&lists == 0
	switch both := gave.kinds | got.kinds; {
	case gave.first == nil || got.first == nil:
	case !common && (gave.kinds&got.kinds != 0 || both&^scalars == 0) &&
		(len(got.values) > 1 || len(n.unrecognised) > 0):
		n.out.doubt(Doubt{Line: got.first.end().line, Invalid: true,
			Hint: "--map 'value=… answer=…' can convert them to the same form",
			Text: fmt.Sprintf("what was read, such as %.40q, was never written, and what was written, "+
				"such as %.40q, was never read", got.example(), gave.example())})
	case !mixed && gave.kinds&got.kinds != 0, both&^scalars == 0:
	case got.kinds == lists && gave.kinds&^scalars == 0 &&
		(n.opts.Model == "" || strings.Contains(n.opts.Model, "set")):
		n.note("reads answer lists of what was written: a write is taken for an add to a set")
		for _, c := range all {
			if c.f == "write" || c.f == "put" {
				c.f = "add"
			}
		}
	default: // they cannot be compared
		n.out.doubt(Doubt{Line: 1, Invalid: true,
			Hint: "--map 'value=…' or 'answer=…' can convert them to the same form",
			Text: fmt.Sprintf("the written values are %v, but the read values are %v", gave.kinds,
				got.kinds)})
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
	if list := cellValue("[" + text + "]"); list[0] == '[' {
		return list
	}
	return slices.Concat([]byte{'['}, bytes.Join(valuesIn(text), []byte{','}), []byte{']'})
}

// openLists converts answers that are printed lists to lists, unless such strings were also
// written. If it converts any, it treats {} as an empty list too.
func openLists(all []*call) (opened bool) {
	if slices.ContainsFunc(all, func(c *call) bool { return textList.Match(c.arg) }) {
		return false
	}
	for _, c := range all {
		opened = opened || textList.Match(c.answer)
		c.answer = printedList(c.answer)
	}
	for _, c := range all {
		if opened && string(c.answer) == "{}" {
			c.answer = []byte("[]")
		}
	}
	return opened
}
