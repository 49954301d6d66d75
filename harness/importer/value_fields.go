package importer

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/importer/internal/ednjson"
)

// findValues identifies the fields for written and read values when no recognised field has them.
// It looks for a pair of fields such that reads return in the second field the values that were
// written in the first, as in {"op":"add","elem":7} and {"op":"read","elems":[7]}. It does nothing
// if several pairs match.
func (r *reader) findValues(all []*call) {
	var writes, readCalls []*call
	casValues := map[string]bool{} // the new values of compare-and-set operations
	for _, c := range all {
		switch {
		case c.f == "cas" && len(casValues) < maxValues:
			casValues[canonicalText(orNull(c.facts.inRequest(partNew)))] = true
		case roleOf(c.f) == roleWrite && !isCounterStep(c.f) && len(writes) < maxValues:
			writes = append(writes, c)
		case isRead(c.f) && c.hasEnded() && len(readCalls) < maxValues:
			readCalls = append(readCalls, c)
		}
	}
	writeFields, written := r.valueFields(writes, partArgument, partValue, partContent, partNew)
	readFields, read := r.valueFields(readCalls, partValue, partAnswer)
	if written && read {
		return
	}
	var pair [2]*field       // the fields of written and of read values
	var possible [][2]*field // pairs that match for half of the reads
	for _, w := range writeFields {
		written := map[string]bool{}
		for value := range casValues {
			written[value] = true
		}
		for _, c := range writes {
			for _, value := range w.valuesOf(c) {
				written[value] = true
			}
		}
		if 2*(len(written)-len(casValues)) <= len(writes) { // real values rarely repeat
			continue
		}
		for _, f := range readFields {
			found, n, matches := map[string]bool{}, 0, 0
			for _, c := range readCalls {
				for _, value := range f.valuesOf(c) {
					if n++; written[value] {
						matches++
						found[value] = true
					}
				}
			}
			if len(found) < 2 || 2*matches < n {
				continue
			}
			possible = append(possible, [2]*field{w, f})
			// The pair is chosen only if nine in ten of the values read were written.
			if 10*matches < 9*n {
				continue
			}
			if pair[0] != nil {
				return
			}
			pair = [2]*field{w, f}
		}
	}
	if pair[0] == nil || slices.ContainsFunc(possible, func(other [2]*field) bool {
		return other[0] != pair[0] && other[1] != pair[1] // one of the fields may be the key
	}) {
		return
	}
	r.addNote("%s holds the values that were read, and %s the values that were written",
		r.source(pair[1]), r.source(pair[0]))
	for _, c := range all {
		for i := range c.facts {
			f := &c.facts[i]
			switch {
			case f.part != partUnknown:
			case f.field == pair[1] && (isRead(c.f) || pair[0] != pair[1]):
				f.part, f.isReply = partAnswer, true // for a write, this can be the outcome
			case f.field == pair[0] && roleOf(c.f) == roleWrite:
				f.part = partValue
			}
		}
	}
	pair[0].inferred, pair[1].inferred = true, true
}

// valueFields returns the fields that could hold the values of operations: the field that is
// recognised as one of the parts, or else all unrecognised fields.
func (r *reader) valueFields(all []*call, parts ...part) (fields []*field, known bool) {
	for _, c := range all {
		for _, f := range c.facts {
			if slices.Contains(parts, f.part) && !isEmpty(orNull(f.value)) {
				return []*field{f.field}, true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(r.unrecognised), r.mapExplains), false
}

// valuesOf returns the values of f in c: the elements of a list, or a single value.
func (f *field) valuesOf(c *call) (values []string) {
	for _, item := range slices.Backward(c.facts) {
		if item.field != f || isNull(item.value) || string(item.value) == `""` {
			continue
		}
		list := printedList(item.value)
		if _, isList := splitList(list); !isList {
			return []string{canonicalText(item.value)}
		}
		for _, element := range ednjson.Members(list) {
			values = append(values, canonicalText(element))
		}
		return values
	}
	return nil
}
