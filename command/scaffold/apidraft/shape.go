package apidraft

import (
	"cmp"
	"slices"
)

// shape is the type of a value. Shapes may refer to each other in cycles.
type shape struct {
	kind kind
	// format and pattern are as in OpenAPI.
	format, pattern string
	// enum lists the valid values. examples has some of them, and hints has values that may be valid.
	// See [shape.admit].
	enum, examples, hints []any
	// The bounds are inclusive. A maxLength of 0 means no bound.
	minimum, maximum               *float64
	minLength, maxLength, minItems int
	// whyNot is the reason why no request may have such a value, or "".
	whyNot   string
	readOnly bool     // only responses have it
	fields   []field  // of an object
	required []string // the names of some of its fields
	element  *shape   // of a list
	// A value also has the shape of all bases, and of one of the alternatives.
	bases, alternatives []*shape
}

type kind int

const (
	unknown kind = iota // treated as a text
	text
	number
	quotedNumber // a number in a string, as protobuf writes 64 bits
	boolean
	object
	dictionary // an object with any keys; its fields are an example
	list
)

// mayBeID reports whether a value of this kind can identify an object.
func (k kind) mayBeID() bool { return k < boolean }

// field is a field of an object, or an input of an operation.
type field struct {
	name string
	*shape
	required bool
	// in is, for an input, the key of a request under which it goes, such as "query".
	in string
	// Of the fields with the same group, at most one has a value.
	group string
}

// flat returns s with its bases merged in. A base that is among its own bases counts once.
func (s *shape) flat(b *budget) *shape {
	bases := s.bases
	s.bases = nil
	for _, base := range bases {
		*s = *s.with(base.flat(b), b)
	}
	return s
}

// with returns the shape of the values that have both shapes. Where they disagree, s counts.
func (s *shape) with(other *shape, b *budget) *shape {
	both := *s
	both.kind, both.element = cmp.Or(s.kind, other.kind), cmp.Or(s.element, other.element)
	both.format, both.pattern = cmp.Or(s.format, other.format), cmp.Or(s.pattern, other.pattern)
	both.minimum, both.maximum = cmp.Or(s.minimum, other.minimum), cmp.Or(s.maximum, other.maximum)
	both.minLength, both.minItems = max(s.minLength, other.minLength), max(s.minItems, other.minItems)
	both.maxLength, both.whyNot = cmp.Or(s.maxLength, other.maxLength), cmp.Or(s.whyNot, other.whyNot)
	both.readOnly = s.readOnly || other.readOnly
	both.enum, both.examples = firstOf(s.enum, other.enum), firstOf(s.examples, other.examples)
	both.hints, both.alternatives = firstOf(s.hints, other.hints),
		firstOf(s.alternatives, other.alternatives)
	if !b.spend(len(s.fields) + len(other.fields) + len(s.required) + len(other.required)) {
		return &both
	}
	both.required = slices.Compact(slices.Sorted(slices.Values(
		slices.Concat(s.required, other.required))))
	switch {
	case s.kind == dictionary && other.kind == object:
		both.kind, both.fields = object, other.fields
	case s.kind != object || other.kind != dictionary:
		both.fields = mergeFields(other.fields, s.fields)
	}
	return &both
}

func firstOf[T any](a, b []T) []T {
	if len(a) > 0 {
		return a
	}
	return b
}

// mergeFields returns the fields of a base, and those of a shape that extends it. A name that both
// have appears once, so that the fields of a common base do not double with each level.
func mergeFields(base, own []field) (all []field) {
	index := map[string]int{}
	for _, f := range slices.Concat(base, own) {
		if i, ok := index[f.name]; !ok {
			index[f.name] = len(all)
			all = append(all, f)
		} else if all[i].shape != f.shape {
			all[i].shape = &shape{bases: []*shape{f.shape, all[i].shape}}
		}
	}
	return all
}
