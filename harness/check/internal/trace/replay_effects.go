package trace

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Effect is what a client's operation did to the store at one moment, or saw there. An operation
// consists of one or more effects, in order. In comparisons an absent key equals an empty text.
type Effect struct {
	// Saw has the texts of some keys, before the changes of the same effect.
	Saw []Text
	// All is a prefix: Saw has all keys that begin with it. Each was read at a moment of its own.
	All string
	// Made are the changes. Outcome says whether they happened; Fail means certainly not.
	Made    []Change
	Outcome history.Type
}

// Text is a key and its text.
type Text struct{ Key, Text string }

func (t Text) String() string {
	if t.Text == "" {
		return "no value in " + describeKey(t.Key)
	}
	return fmt.Sprintf("%s in %s", quoteText(t.Text), describeKey(t.Key))
}

// Change is a change of a key. The operations of a run are made so that no two make the same
// change. An empty text is not known.
type Change struct {
	Text
	How How
}

// How says what a [Change] does with its text.
type How uint8

const (
	// Wrote replaces what the key had.
	Wrote How = iota
	// Counted is like Wrote, for a key that is changed only in this way and only by operations with
	// known effects.
	Counted
	// Added appends the text.
	Added
	// Took removes the text from the beginning.
	Took
	// Removed removes the key. It is not known which entry of the log did so.
	Removed
)

func (c Change) String() string {
	switch c.How {
	case Added:
		return fmt.Sprintf("an append of %s to %s", quoteText(c.Text.Text), describeKey(c.Key))
	case Removed:
		return "a deletion of " + describeKey(c.Key)
	case Took:
		return fmt.Sprintf("a removal of %s from %s", quoteText(c.Text.Text), describeKey(c.Key))
	}
	return fmt.Sprintf("a write of %s to %s", quoteText(c.Text.Text), describeKey(c.Key))
}

// Effects returns the effects of an operation with this outcome; end is nil if it has not ended. It
// returns false for an operation that it does not know.
type Effects func(begin, end *history.Op, outcome history.Type) (effects []Effect, known bool)
