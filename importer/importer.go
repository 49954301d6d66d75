// Package importer reads histories written by any tool. It detects the format from the content.
//
// Histories from Jepsen, elle-cli, Maelstrom and porcupine are less explicit than raftcheck's own:
// nothing in the file says that [1 5] is the value 5 of key 1. The importer infers the meaning from
// all operations together. It reports anything uncertain in [Reading.Notes], or rejects the file.
// stages.go lists the stages of the import, and vocabulary.go has the words that it recognises.
package importer

import (
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Choice is yes, no, or automatic detection.
type Choice uint8

// The choices.
const (
	Auto Choice = iota
	Yes
	No
)

// Options control how a history is read. The zero value detects everything from the file.
type Options struct {
	// Model names the model that will check the history. It distinguishes a set from a counter.
	Model string
	// Keyed says whether values are [key value].
	Keyed Choice
	// Refused says how to read a compare-and-set that failed without an error. If Refused is set, the
	// failure shows that the store held another value. Otherwise it means only that the operation did
	// not happen.
	Refused bool
	// Paced spreads out a history that has no times, or only counters, so that reports show distinct
	// times for distinct events.
	Paced bool
	// Initial is the initial value of objects as JSON, or empty for none. It counts as written.
	Initial string
	// Map is the value of --map, called "the map" in this package. It defines the meaning of the
	// file's fields with jq expressions. If it is empty, only the built-in tables are used.
	Map string
	// Reads is "sequential" or "eventual" if the model checks reads that may be stale. No read is
	// dropped either way. If the file marks its final reads, they get the extra field "final".
	Reads string
	// Sessions says that the model checks the order of each client's transactions.
	Sessions bool
	// OnlyProvedOrder forbids ordering the operations of different clients by their lines. If the
	// times are coarse, only one client may then keep its order: orderedClient, if that is set.
	OnlyProvedOrder bool
	orderedClient   string

	// The unexported options select the alternative interpretation of a [Question]. unknownOutcomes
	// says how to treat outcomes that are not understood, and incrementAnswer says what increments
	// return.
	unknownOutcomes outcomePolicy
	incrementAnswer incrementAnswer
	// otherOrder selects the second order of operations if the file gives two conflicting orders.
	otherOrder bool
	// withoutSums drops the answers of operations that change a counter. emptyDeletesRead treats a
	// delete that found nothing as a read.
	withoutSums, emptyDeletesRead bool
	// allPollsCount treats each poll that returned messages as successful. noRebalances assumes
	// that there were none if the format cannot record them.
	allPollsCount, noRebalances bool
}

// incrementAnswer is the meaning of the number returned by an increment that has no amount.
type incrementAnswer uint8

const (
	answerIsNewSum incrementAnswer = iota
	answerIsOldSum
	answerIsAmount
)

// Reading is a history together with details of how it was read.
type Reading struct {
	History *history.History
	// Form is the detected file format.
	Form string
	// Notes describe what was guessed, in full sentences for the user.
	Notes []string
	// Conflict says where two orders given by the file disagree. One of the Questions asks which order
	// is right.
	Conflict string
	// Doubts lists the ambiguities: things that were not understood. Questions lists the things that
	// have two possible interpretations.
	Doubts    []Doubt
	Questions []Question
	// Remarks lists the questions that are already decided, by the user, by evidence or in favour of
	// the store. The verdict stands, but the report mentions a remark if the other interpretation
	// changes the result.
	Remarks []Question

	complete   bool       // no file was truncated
	locations  []location // where each operation of History is in the file
	files      []sourceFile
	fieldsRule string // the map rule that finds the fields of operations in the current file

	clients map[history.Process]string // the name of each process in the file
	// recorded holds the original form of the operations that were rewritten for a model, by their
	// position in History.
	recorded map[int]recordedOp
}

// ErrUnknown means that a file is not in a supported format.
var ErrUnknown = errors.New("this is not a history in a known format")

// Error says what is wrong with a file, and where.
type Error struct {
	// Line is the line number, starting at 1, or 0 if the error concerns the whole file.
	Line int
	Text string
	// Kind is [ErrUnknown] where that is the reason, or nil.
	Kind error
	hint string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// inLine adds a line number to err and keeps its hint. It returns nil if err is nil.
func inLine(line int, err error) error {
	if err == nil {
		return nil
	}
	out := &Error{Line: line, Text: err.Error()}
	if e, ok := errors.AsType[*Error](err); ok {
		out.hint = e.hint
	}
	return out
}

// Unwrap returns e.Kind.
func (e *Error) Unwrap() error { return e.Kind }

// Hint returns a sentence that suggests a fix, or "" if there is none.
func (e *Error) Hint() string { return e.hint }
