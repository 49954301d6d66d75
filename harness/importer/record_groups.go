package importer

import "fmt"

// Records can belong together, like the statements of a transaction, and no model can check such a
// record alone. This file detects fields that group records, such as a transaction ID. The sign of
// such a field is that the records with the same value are close together in the file.

// span describes the records in which a field has a certain value: the numbers of the first and the
// last record, and the count of records.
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
		f.field.spanRecords++
		s.last, s.n = r.recordNumber, s.n+1
		f.field.spans[value] = s
	}
}

// groupsRecords reports whether f groups records: its values repeat, there are more distinct values
// than records per value, and on average a value spans less than half of the file. A field that
// only links the start and end of an operation is an ID, not a group.
func (f *field) groupsRecords(records int) bool {
	distinct, totalSpan, repeated, largestGroup := len(f.spans), 0, 0, 0
	for _, s := range f.spans {
		totalSpan += s.last - s.first + 1
		largestGroup = max(largestGroup, s.n)
		if s.n > 1 {
			repeated++
		}
	}
	notJustAnID := largestGroup > 2 || len(f.values) < f.occurrences
	mostValuesRepeat := 2*repeated > distinct
	manySmallGroups := distinct > 2 && distinct*distinct >= f.spanRecords
	shortSpans := 2*totalSpan < distinct*records
	return notJustAnID && mostValuesRepeat && manySmallGroups && shortSpans
}

// checkRecordGroups puts an INVALID verdict in doubt if a field seems to group operations.
func (r *reader) checkRecordGroups() {
	for _, f := range r.unrecognised {
		if !f.inferred && !r.mapExplains(f) && f.groupsRecords(r.recordNumber) {
			r.out.addDoubt(Doubt{Line: f.firstLine, Invalid: true,
				Text: fmt.Sprintf("several records have the "+
					"same %s; if they belong together, as in a transaction, none can be checked alone",
					r.source(f)), Hint: fmt.Sprintf("--map 'unused=%s' if they do not", r.source(f))})
		}
	}
}
