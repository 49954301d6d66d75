package importer

import "slices"

// If the start and the end of an operation have separate records, a field can link them: a number
// or a word that appears in exactly one start and one end. Such a field has no other meaning.

// findIDs finds the fields that link start and end records. It also drops anonymous end records,
// which name neither a client nor an ID, if all start records and some end records are identified.
// Such records end no operation.
func (r *reader) findIDs() {
	if r.isJepsen() {
		return
	}
	for _, f := range r.unrecognised {
		if f.linksRecords(r.calls) {
			r.hasRequestIDs, f.inferred = true, true
			for _, c := range r.calls {
				for i := range c.facts {
					if c.facts[i].field == f {
						c.facts[i].part = partID
					}
				}
			}
		}
	}
	isIdentified := func(c *call) bool { return c.facts.client() != nil || c.facts.has(partID) }
	anonymousEnd := func(c *call) bool { return c.isEndRecord && !isIdentified(c) }
	anonymousStart := func(c *call) bool { return !c.isEndRecord && !isIdentified(c) }
	identifiedEnd := func(c *call) bool { return c.isEndRecord && isIdentified(c) }
	if slices.ContainsFunc(r.calls, identifiedEnd) && !slices.ContainsFunc(r.calls, anonymousStart) {
		for _, c := range r.calls {
			if anonymousEnd(c) {
				r.skipEnd(c)
			}
		}
		r.calls = slices.DeleteFunc(r.calls, anonymousEnd)
	}
}

// skipEnd counts an end record that belongs to no start. If the record names a function, the result
// of some operation goes unchecked, so a VALID verdict is in doubt.
func (r *reader) skipEnd(c *call) {
	r.count.skip(skipNoOperation, c.line)
	if c.facts.namesFunction() {
		r.out.addDoubt(Doubt{Line: c.line, Valid: true,
			Text: "an operation ends here, but the record names neither its client nor its request",
			Hint: "--map 'process=.NAME' or 'id=.NAME' names the field, 'ignore=…' leaves it out"})
	}
}

// linksRecords reports whether f has a distinct value in each start record, and each of its values
// in an end record matches a start.
func (f *field) linksRecords(all []*call) bool {
	startValues, endValues := map[string]bool{}, map[string]bool{}
	for _, c := range all {
		value := string(f.valueIn(c))
		values := startValues
		if c.isEndRecord {
			values = endValues
		}
		if values[value] && value != "" || value == "" && !c.isEndRecord {
			return false
		}
		values[value] = true
	}
	delete(endValues, "")
	for value := range endValues {
		if !startValues[value] {
			return false
		}
	}
	return len(endValues) > 1
}
