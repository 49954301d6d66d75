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

// keepUnread keeps f if it is in the record that ends c, and later stages may skip it: a field of
// unknown meaning, an error, or a nested value, which is ignored if the record also has a plain
// value.
func (r *reader) keepUnread(c *call, f fact) {
	nested := isData(f.part) && (isObject(f.value) || strings.Contains(f.field.path, "."))
	if (c.ends || r.wholeRecords) && (f.part == partUnknown || f.part == partError || nested) &&
		!isEmpty(orNull(f.value)) && !f.isContainer() {
		f.value = bytes.Clone(f.value)
		c.unread = append(c.unread, f)
	}
}

// isUnread reports whether nothing has given a field a meaning since it was kept.
func (r *reader) isUnread(f fact) bool { return !f.field.known && !r.mapExplains(f.field) }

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
		if isData(f.part) && (reads(c.f) || !f.isReply || same(f.value, c.arg)) {
			continue // what clients write may be any word
		}
		for _, text := range stringValue.FindAll(f.value, -1) {
			// "info" is the level of a log more often than it is an outcome.
			o := outcomeOf(text)
			fails := (o == unsure || o == failed || o == refused) && plainWord(nameOf(text)) != "info"
			if text[len(text)-1] != ':' && (fails || failurePhrase.Match(text)) && d.isUnread(f) &&
				!d.isProven(f.field, f.value) {
				return &f
			}
		}
	}
	return nil
}

// lacksAnswer reports whether c has read something successfully, and has no answer. For a read that
// may mean that it found nothing.
func (c *call) lacksAnswer() bool {
	return c.ended == happened && isNull(c.answer) &&
		(reads(c.f) || c.f == "txn" && bytes.Contains(c.arg, []byte(`["r",`)))
}

// doubtUnreadAnswers records a doubt if an operation lacks its answer, but has an unread field that
// only such operations have. If other reads have answers, the field must hold a written value. A
// transaction that lacks its answer is in doubt even without such a field.
func (r *reader) doubtUnreadAnswers(all []*call) {
	written := sync.OnceValue(func() map[string]bool { return writtenValues(all) })
	isWritten := func(value []byte) bool { return written()[plainText(value)] }
	settled, understood := map[*field]bool{}, false // other operations have it, or it is in doubt
	for _, c := range all {
		if c.ended != happened || c.lacksAnswer() {
			continue
		}
		understood = understood || reads(c.f)
		for _, f := range c.unread {
			settled[f.field] = true
		}
	}
	for _, c := range all {
		if !c.lacksAnswer() {
			continue
		}
		for _, f := range c.unread {
			if settled[f.field] || !r.isUnread(f) || outcomeOf(f.value) == absent ||
				formats.IsNullWord(textOf(f.value)) || plainText(f.value) == c.key ||
				understood && !slices.ContainsFunc(slices.Collect(scalarsIn(f.value)), isWritten) {
				continue
			}
			source := r.source(f.field)
			settled[f.field] = true
			r.out.doubt(Doubt{Line: c.end().line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a %s seems to have found nothing, but its answer may be in %s, which "+
					"is %.80s", c.f, source, f.value),
				Hint: fmt.Sprintf("--map 'answer=%s' if it is, --map 'unused=%[1]s' if not", source)})
		}
		if c.f == "txn" {
			r.out.doubt(Doubt{Line: c.end().line, Valid: true,
				Text: "this transaction has no steps with the results of its reads",
				Hint: "--map 'value=[.NAME[] | [.FUNCTION,.KEY,.VALUE]]' builds the steps from a field"})
		}
	}
}

// writtenValues returns the scalars in the arguments of all operations that change something.
func writtenValues(all []*call) map[string]bool {
	written := map[string]bool{}
	for _, c := range all {
		if reads(c.f) {
			continue
		}
		for scalar := range scalarsIn(orNull(c.arg)) {
			written[plainText(scalar)] = true
		}
	}
	return written
}
