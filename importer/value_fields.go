package importer

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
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
	writeFields, writeKnown := r.valueFields(writes, partArgument, partValue, partContent, partNew)
	readFields, readKnown := r.valueFields(readCalls, partValue, partAnswer)
	if writeKnown && readKnown {
		return
	}
	type fieldPair struct{ write, read *field }
	var pair fieldPair
	var candidates []fieldPair // pairs that match for half of the reads
	for _, writeField := range writeFields {
		written := maps.Clone(casValues)
		for _, c := range writes {
			for _, value := range writeField.valuesOf(c) {
				written[value] = true
			}
		}
		if 2*(len(written)-len(casValues)) <= len(writes) { // real values rarely repeat
			continue
		}
		for _, f := range readFields {
			matchedValues, readCount, matches := map[string]bool{}, 0, 0
			for _, c := range readCalls {
				for _, value := range f.valuesOf(c) {
					readCount++
					if written[value] {
						matches++
						matchedValues[value] = true
					}
				}
			}
			if len(matchedValues) < 2 || 2*matches < readCount {
				continue
			}
			candidates = append(candidates, fieldPair{writeField, f})
			// The pair is chosen only if nine in ten of the values read were written.
			if 10*matches < 9*readCount {
				continue
			}
			if pair.write != nil {
				return
			}
			pair = fieldPair{writeField, f}
		}
	}
	if pair.write == nil || slices.ContainsFunc(candidates, func(other fieldPair) bool {
		return other.write != pair.write && other.read != pair.read // one of the fields may be the key
	}) {
		return
	}
	r.addNote("%s holds the values that were read, and %s the values that were written",
		r.source(pair.read), r.source(pair.write))
	for _, c := range all {
		for i := range c.facts {
			f := &c.facts[i]
			switch {
			case f.part != partUnknown:
			case f.field == pair.read && (isRead(c.f) || pair.write != pair.read):
				f.part, f.isReply = partAnswer, true // for a write, this can be the outcome
			case f.field == pair.write && roleOf(c.f) == roleWrite:
				f.part = partValue
			}
		}
	}
	pair.write.inferred, pair.read.inferred = true, true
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
