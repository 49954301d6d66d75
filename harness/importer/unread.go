package importer

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/importer/internal/formats"
)

// The other stages look for the fields that give outcomes and answers. This file examines every
// field that they skipped, at any depth, for a report of a failure or the answer of a read. If a
// field may hold either, no verdict can depend on that operation.

// keepUnread adds f to c.unread if f is in the record that ends c, and later stages may skip it.
// They may skip a field of unknown meaning, an error, and a nested value in a record that also has
// a plain value.
func (r *reader) keepUnread(c *call, f fact) {
	nested := isData(f.part) && (isObject(f.value) || strings.Contains(f.field.path, "."))
	if (c.isEndRecord || r.wholeRecords) && (f.part == partUnknown || f.part == partError || nested) &&
		!isEmpty(orNull(f.value)) && !f.isContainer() {
		f.value = bytes.Clone(f.value)
		c.unread = append(c.unread, f)
	}
}

// isUnread reports whether the field of f, a fact from [reader.keepUnread], still has no known
// meaning.
func (r *reader) isUnread(f fact) bool { return !f.field.inferred && !r.mapExplains(f.field) }

var (
	// stringValue matches a JSON string, and the colon after it if it is the name of a field.
	stringValue = regexp.MustCompile(`"(?:[^"\\]|\\.)*"\s*:?`)
	// failurePhrase matches the reports of a failure that come within longer texts.
	failurePhrase = regexp.MustCompile(
		`(?i)\btime(d[ _-]?| )?out\b|deadline.?exceeded|\broll(ed)?[ _-]?back\b`)
)

// failureIn returns a word for a failure in an unread field of c, or nil.
func (d *outcomeDecider) failureIn(c *call) *fact {
	for _, f := range c.unread {
		if isData(f.part) && (isRead(c.f) || !f.isReply || sameValue(f.value, c.arg)) {
			continue // what clients write may be any word
		}
		for _, text := range stringValue.FindAll(f.value, -1) {
			// "info" is the level of a log more often than it is an outcome.
			o := outcomeOf(text)
			fails := (o == indeterminate || o == failed || o == refused) && plainWord(nameOf(text)) != "info"
			if text[len(text)-1] != ':' && (fails || failurePhrase.Match(text)) && d.isUnread(f) &&
				!d.meansSuccess(f.field, f.value) {
				return &f
			}
		}
	}
	return nil
}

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
			if skipFields[f.field] || !r.isUnread(f) || outcomeOf(f.value) == absent ||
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
