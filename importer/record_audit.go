package importer

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// Every record that is read either becomes part of an operation or is skipped for a reason that a
// note gives. The importer counts both, and puts every verdict in doubt if the counts do not add
// up.

// skipReason says why a record is not checked.
type skipReason uint8

const (
	skipNoOperation skipReason = iota
	skipIgnored
	skipNoFields
	skipNoFunction
	skipNoEffect
	skipNemesis
	skipObserver
	numSkipReasons
)

// skipNotes holds the words that follow "skipped 3 records" for each reason.
var skipNotes = [numSkipReasons]string{
	skipNoOperation: "without an operation",
	skipIgnored:     "matching the \"ignore\" rule of --map",
	skipNoFields:    "in which the \"fields\" rule of --map selects nothing",
	skipNoFunction:  "without a function",
	skipNoEffect:    "without an effect, such as a defragmentation",
	skipNemesis:     "of the nemesis, which no model checks",
	skipObserver:    "of the observer, which no model checks",
}

// recordCount counts the records that were read, and what became of them.
type recordCount struct {
	read, used int
	skipped    [numSkipReasons]struct{ n, firstLine int }
}

// skip counts a record that was read and is not checked.
func (rc *recordCount) skip(why skipReason, line int) {
	s := &rc.skipped[why]
	s.n++
	if s.n == 1 || line < s.firstLine {
		s.firstLine = line
	}
}

// skipLine counts a line of a text that is not a record.
func (r *reader) skipLine(line int) {
	r.count.read++
	r.count.skip(skipNoOperation, r.historyLine(line))
}

// countCall counts the records of a call that has reached the last stage.
func (r *reader) countCall(c *call) {
	for _, at := range []location{c.location, c.endRecord} {
		switch {
		case at.line == 0: // the call has no such record
		case c.nonClient == history.Nemesis:
			r.count.skip(skipNemesis, at.line)
		case c.nonClient == history.Observer:
			r.count.skip(skipObserver, at.line)
		case c.f != "", r.hasLogSteps:
			// In a history of sends and polls, even a call without a function is used: a call such as
			// assign or subscribe becomes no operation, but affects how later polls are read.
			r.count.used++
		case r.hasEtcdRequests:
			r.count.skip(skipNoEffect, at.line)
		default:
			r.count.skip(skipNoFunction, at.line)
		}
	}
}

// reportRecords adds a note for each reason to skip records.
func (r *reader) reportRecords() {
	unaccounted := r.count.read - r.count.used
	for why, s := range r.count.skipped {
		unaccounted -= s.n
		switch {
		case s.n == 1:
			r.addNote("skipped 1 record %s: %s", skipNotes[why], r.out.where(s.firstLine))
		case s.n > 1:
			r.addNote("skipped %d records %s; the first is %s", s.n, skipNotes[why],
				r.out.where(s.firstLine))
		}
	}
	if unaccounted != 0 {
		r.out.addDoubt(Doubt{Line: 1, Valid: true, Invalid: true, Hint: "this is a bug in raftcheck",
			Text: fmt.Sprintf("%d records were read, but %d were checked or skipped", r.count.read,
				r.count.read-unaccounted)})
	}
}

// markNonClients finds the records that belong to no client: the records of the nemesis, and the
// records of an observer that, like raftcheck's observer, only writes records of the type info.
func (r *reader) markNonClients() {
	isInfo := func(c *call) bool {
		return r.isJepsen() && nameOf(c.facts.inReply(partOutcome)) == "info"
	}
	var observerRecords []*call
	for _, c := range r.calls {
		switch nameOf(c.facts.client()) {
		case "observer":
			observerRecords = append(observerRecords, c)
		case "nemesis":
			c.nonClient = history.Nemesis
			// A fault has the type info. Any other record may be a client's operation under the name
			// "nemesis". In Jepsen's format, only the end record tells, since it has the outcome.
			if !isInfo(c) && (c.isEndRecord || !r.isJepsen()) {
				r.checkNemesisRecord(c)
			}
		}
	}
	if !slices.ContainsFunc(observerRecords, func(c *call) bool { return !isInfo(c) }) {
		for _, c := range observerRecords {
			c.nonClient = history.Observer
		}
	}
}

// checkNemesisRecord puts every verdict in doubt if a record of the nemesis has the function of a
// client.
func (r *reader) checkNemesisRecord(c *call) {
	f := functionOf(c.facts.inEither(partFunction))
	if f == "" {
		return
	}
	r.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
		Text: fmt.Sprintf("it is not known whether a %s by the nemesis is a fault or an operation", f),
		Hint: fmt.Sprintf(`--map 'ignore=%s=="nemesis"' if it is a fault, --map 'process=(if %[1]s==`+
			`"nemesis" then "client" else %[1]s end)' if it is an operation`,
			r.source(c.facts.clientField()))})
}

// checkUnreadMember puts every verdict in doubt if a member of a JSON file holds operations, but is
// not on the path to the operations that are read.
func (r *reader) checkUnreadMember(name string, value []byte, line int) {
	if !holdsOperations(value) {
		return
	}
	r.out.addDoubt(Doubt{Line: r.historyLine(line), Valid: true, Invalid: true,
		Text: fmt.Sprintf("the member %.40q has operations too, and was not read", name),
		Hint: "--map 'fields=.NAME[]' reads one list, --map 'fields=.[][]' all lists of an object"})
}

// holdsOperations reports whether a JSON value has an operation in it, at any depth.
func holdsOperations(value []byte) bool {
	if isObject(value) {
		record := factsIn(ednjson.EntriesOf(value))
		if record.namesFunction() && (record.hasStartAndEnd() || record.phaseField() != nil) {
			return true
		}
	}
	for _, inner := range ednjson.Members(value) {
		if holdsOperations(inner) {
			return true
		}
	}
	return false
}

// lineWord matches a word in a line of text.
var lineWord = regexp.MustCompile(`[A-Za-z][\w-]*`)

// recordUnmatched remembers the names of functions in a line that the pattern of the map skipped.
func (r *reader) recordUnmatched(text string, line int) {
	for _, word := range lineWord.FindAllString(text, -1) {
		isFunction := functions[plainWord(word)] != ""
		sameWord := func(u unmatchedWord) bool { return u.word == word }
		if isFunction && len(r.unmatched) < maxValues && !slices.ContainsFunc(r.unmatched, sameWord) {
			r.unmatched = append(r.unmatched, unmatchedWord{word, line})
		}
	}
}

// unmatchedWord is the name of a function, and the first skipped line that has it.
type unmatchedWord struct {
	word string
	line int
}

// checkUnmatchedLines puts every verdict in doubt if a line that the pattern skipped names a
// function that an operation also has. Such a line may be an operation that ended in another way.
func (r *reader) checkUnmatchedLines() {
	for _, u := range r.unmatched {
		hasFunction := func(c *call) bool { return nameOf(c.facts.inEither(partFunction)) == u.word }
		if slices.ContainsFunc(r.calls, hasFunction) {
			r.out.addDoubt(Doubt{Line: u.line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a line with %s does not match the pattern of the map", u.word),
				Hint: fmt.Sprintf(`widen the pattern, or leave such lines out: --map 'ignore=(.line // `+
					`"" | test("%s"))'`, u.word)})
		}
	}
}
