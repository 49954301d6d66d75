package importer

import "slices"

// If the start and the end of an operation have separate records, a field can link them: a number
// or a word that appears in exactly one start and one end. Such a field has no other meaning.

// findIDs finds the fields that link start and end records. If other records name a client or an
// ID, it also drops the end records that name neither, since they end no operation.
func (r *reader) findIDs() {
	if r.isJepsen() {
		return
	}
	for _, f := range r.unrecognised {
		if f.linksRecords(r.all) {
			r.hasRequestIDs, f.known = true, true
			for _, c := range r.all {
				for i := range c.facts {
					if c.facts[i].field == f {
						c.facts[i].part = partID
					}
				}
			}
		}
	}
	names := func(c *call) bool { return c.facts.client() != nil || c.facts.has(partID) }
	unknown := func(c *call) bool { return c.ends && !names(c) }
	anonymous := func(c *call) bool { return !c.ends && !names(c) }
	known := func(c *call) bool { return c.ends && names(c) }
	if slices.ContainsFunc(r.all, known) && !slices.ContainsFunc(r.all, anonymous) {
		for _, c := range r.all {
			if unknown(c) {
				r.skipEnd(c)
			}
		}
		r.all = slices.DeleteFunc(r.all, unknown)
	}
}

// skipEnd counts an end record that belongs to no start. If the record names a function, an
// operation loses its answer, so a VALID verdict is in doubt.
func (r *reader) skipEnd(c *call) {
	r.count.skip(skipNoOperation, c.line)
	if c.facts.namesFunction() {
		r.out.doubt(Doubt{Line: c.line, Valid: true,
			Text: "an operation ends here, but the record names neither its client nor its request",
			Hint: "--map 'process=.NAME' or 'id=.NAME' names the field, 'ignore=…' leaves it out"})
	}
}

// linksRecords reports whether f has a distinct value in each start record, and each of its values
// in an end record matches a start.
func (f *field) linksRecords(all []*call) bool {
	begun, ended := map[string]bool{}, map[string]bool{}
	for _, c := range all {
		value := string(f.valueIn(c))
		seen := begun
		if c.ends {
			seen = ended
		}
		if seen[value] && value != "" || value == "" && !c.ends {
			return false
		}
		seen[value] = true
	}
	delete(ended, "")
	for value := range ended {
		if !begun[value] {
			return false
		}
	}
	return len(ended) > 1
}
