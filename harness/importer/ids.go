package importer

import "slices"

// If the start and the end of an operation have separate records, a field can link them: a number
// or a word that appears in exactly one start and one end. Such a field has no other meaning.

// findIDs finds such fields. It also drops end records that name neither a client nor an ID when
// other records do, since these end no operation.
func (r *reader) findIDs() {
	if r.isJepsens() {
		return
	}
	for _, f := range r.unrecognised {
		if f.joins(r.all) {
			r.numbered, f.known = true, true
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
		n := len(r.all)
		r.all = slices.DeleteFunc(r.all, unknown)
		r.others += n - len(r.all)
	}
}

// joins reports whether f has a distinct value in each start record, and each of its values in an
// end record matches a start.
func (f *field) joins(all []*call) bool {
	begun, ended := map[string]bool{}, map[string]bool{}
	for _, c := range all {
		value := string(f.of(c))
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
