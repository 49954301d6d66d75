package trace

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Effect is one atomic step of a client's operation: the values that it read from the store, and
// the changes that it made. An operation consists of one or more effects, in order. In comparisons,
// an absent key equals an empty value.
type Effect struct {
	// Saw holds the values that were read, before the changes in Made.
	Saw []Text
	// All is the key prefix of a range read, or "". Saw then holds every key with that prefix, and
	// each key may have been read at a different time.
	All string
	// Made holds the changes. Outcome says whether they happened; Fail means certainly not.
	Made    []Change
	Outcome history.Type
}

// Text is a key-value pair. The field Text holds the value.
type Text struct{ Key, Text string }

func (t Text) String() string {
	if t.Text == "" {
		return "no value in " + describeKey(t.Key)
	}
	return fmt.Sprintf("%s in %s", quoteText(t.Text), describeKey(t.Key))
}

// Change is a modification of one key. Workloads generate operations so that no two make the same
// change. An empty value means that the value is not known.
type Change struct {
	Text
	How How
}

// How is the kind of a [Change].
type How uint8

const (
	// Wrote replaces the value of the key.
	Wrote How = iota
	// Counted is like Wrote, for a key such as a counter whose changes can all be accounted for:
	// every change of the key is Counted, and comes from an operation with known effects.
	Counted
	// Added appends the change's value to the key's value.
	Added
	// Took removes the change's value from the beginning of the key's value, as a dequeue does.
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

// Effects returns the effects of an operation, given its invocation, completion and outcome. end is
// nil if the operation has not completed. known is false for an unsupported operation.
type Effects func(begin, end *history.Op, outcome history.Type) (effects []Effect, known bool)
