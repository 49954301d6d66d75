package importer

import "fmt"

// Records can belong together, like the statements of a transaction, and no model can check such a
// record alone. Each value of a field that groups records appears in only one part of the file.

// span gives the first and last record that have a value of a field, and how many have it.
type span struct{ first, last, n int }

// recordSpans records where each value of an unrecognised field appears. It sees all records,
// including the records that the map ignores, because a transaction may begin or end in an ignored
// record.
func (r *reader) recordSpans(record facts) {
	for _, f := range record {
		if f.part != partUnknown || !isScalar(f.value) {
			continue
		}
		if f.field.spans == nil {
			f.field.spans = map[string]span{}
		}
		value := string(f.value)
		s, known := f.field.spans[value]
		if !known && len(f.field.spans) >= maxValues {
			continue
		}
		if !known {
			s.first = r.recordNumber
		}
		f.field.seen++
		s.last, s.n = r.recordNumber, s.n+1
		f.field.spans[value] = s
	}
}

// groupsRecords reports whether f groups records: its values repeat, there are more distinct values
// than records per value, and on average a value spans less than half of the file. A field that
// only links the start and end of an operation is an ID, not a group.
func (f *field) groupsRecords(records int) bool {
	all, total, again, most := len(f.spans), 0, 0, 0
	for _, s := range f.spans {
		total += s.last - s.first + 1
		most = max(most, s.n)
		if s.n > 1 {
			again++
		}
	}
	joins := most > 2 || len(f.values) < f.uses
	return joins && 2*again > all && all > 2 && all*all >= f.seen && 2*total < all*records
}

// doubtGroups puts an INVALID verdict in doubt if a field seems to group operations.
func (r *reader) doubtGroups() {
	for _, f := range r.unrecognised {
		if !f.known && !r.mapExplains(f) && f.groupsRecords(r.recordNumber) {
			r.out.doubt(Doubt{Line: f.line, Invalid: true, Text: fmt.Sprintf("several records have the "+
				"same %s; if they belong together, as in a transaction, none can be checked alone",
				r.source(f)), Hint: fmt.Sprintf("--map 'unused=%s' if they do not", r.source(f))})
		}
	}
}
