package check

import (
	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/history"
)

// The types in this file describe operations to [Reexecution]. Only a workload that wants its
// responses compared with the log in the traces of nodes needs them.

// Effect is what a client's operation did to the store at one moment, or saw there. An operation
// consists of one or more effects, in order. In comparisons an absent key equals an empty text.
//
// Its fields are:
//
//	Saw     []Text       // the texts of some keys, before the changes of the same effect
//	All     string       // a prefix: Saw has all keys that begin with it
//	Made    []Change     // the changes
//	Outcome history.Type // whether the changes happened; Fail means certainly not
type Effect = trace.Effect

// Text is a Key and its Text.
type Text = trace.Text

// Change is a [Text] with a field How that says what the change does with it. No two operations of
// a run may make the same change. An empty text means that the text is not known.
type Change = trace.Change

// How says what a [Change] does with its text.
type How = trace.How

const (
	// Wrote replaces the text of the key.
	Wrote = trace.Wrote
	// Counted is like Wrote, for a key that is changed only in this way and only by operations with
	// known effects.
	Counted = trace.Counted
	// Added appends the text.
	Added = trace.Added
	// Took removes the text from the beginning.
	Took = trace.Took
	// Removed removes the key. It is not known which entry of the log did so.
	Removed = trace.Removed
)

// Effects returns the effects of an operation with this outcome; end is nil if it has not ended. It
// returns false for an operation that it does not know.
type Effects func(begin, end *history.Op, outcome history.Type) (effects []Effect, known bool)
