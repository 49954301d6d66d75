package importer

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// In Jepsen's format, the answer of a read is in the field "value". A test may put it elsewhere, so
// that every read seems to have found nothing.

// lacksAnswer reports whether c is a successful read, or a successful transaction with reads, that
// returned no value. A read may simply have found nothing.
func (c *call) lacksAnswer() bool {
	return c.outcome == happened && isNull(c.answer) &&
		(isRead(c.f) || c.f == "txn" && bytes.Contains(c.arg, []byte(`["r",`)))
}

// checkUnreadAnswers records a doubt if an operation lacks its answer, but has an unread field that
// only such operations have. If other reads have answers, the field must hold a written value. A
// transaction that lacks its answer is in doubt even without such a field.
func (r *reader) checkUnreadAnswers(all []*call) {
	written := sync.OnceValue(func() map[string]bool { return writtenValues(all) })
	isWritten := func(value []byte) bool { return written()[canonicalText(value)] }
	// A field cannot be the missing answer if complete operations have it too, so skip such fields.
	// The second loop also adds each field that it reports, to report it only once.
	skipFields, someReadHasAnswer := map[*field]bool{}, false
	for _, c := range all {
		if c.outcome != happened || c.lacksAnswer() {
			continue
		}
		someReadHasAnswer = someReadHasAnswer || isRead(c.f)
		for _, f := range c.unread {
			skipFields[f.field] = true
		}
	}
	for _, c := range all {
		if !c.lacksAnswer() {
			continue
		}
		for _, f := range c.unread {
			if skipFields[f.field] || r.isInMap(f.field) || outcomeOf(f.value) == absent ||
				formats.IsNullWord(textOf(f.value)) || canonicalText(f.value) == c.key ||
				someReadHasAnswer && !slices.ContainsFunc(slices.Collect(scalarsIn(f.value)), isWritten) {
				continue
			}
			source := r.source(f.field)
			skipFields[f.field] = true
			r.out.addDoubt(Doubt{Line: c.endLocation().line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a %s seems to have found nothing, but its answer may be in %s, which "+
					"is %.80s", c.f, source, f.value),
				Hint: fmt.Sprintf("--map 'answer=%s' if it is, --map 'unused=%[1]s' if not", source)})
		}
		if c.f == "txn" {
			r.out.addDoubt(Doubt{Line: c.endLocation().line, Valid: true,
				Text: "this transaction has no steps with the results of its reads",
				Hint: "--map 'value=[.NAME[] | [.FUNCTION,.KEY,.VALUE]]' builds the steps from a field"})
		}
	}
}

// writtenValues returns the scalars in the arguments of all operations that change something.
func writtenValues(all []*call) map[string]bool {
	written := map[string]bool{}
	for _, c := range all {
		if isRead(c.f) {
			continue
		}
		for scalar := range scalarsIn(orNull(c.arg)) {
			written[canonicalText(scalar)] = true
		}
	}
	return written
}
