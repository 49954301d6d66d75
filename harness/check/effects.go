package check

import (
	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/history"
)

// The types in this file describe operations to [Reexecution]. Only a workload that wants its
// responses compared with the log in the traces of nodes needs them.

// Effect is one atomic step of a client's operation: the values that it read from the store, and
// the changes that it made. An operation consists of one or more effects, in order. In comparisons,
// an absent key equals an empty value.
//
// Its fields are:
//
//	Saw     []Text       // the values that were read, before the changes in Made
//	All     string       // the prefix of a range read; Saw has every key with that prefix
//	Made    []Change     // the changes
//	Outcome history.Type // whether the changes happened; Fail means certainly not
type Effect = trace.Effect

// Text is a key-value pair. Its field Key holds the key, and its field Text the value.
type Text = trace.Text

// Change is a modification of one key. It embeds a [Text] with the key and a value, and its field
// How says how the value is applied. No two operations of a run may make the same change. An empty
// value means that the value is not known.
type Change = trace.Change

// How is the kind of a [Change].
type How = trace.How

const (
	// Wrote replaces the value of the key.
	Wrote = trace.Wrote
	// Counted is like Wrote, for a key such as a counter whose changes can all be accounted for:
	// every change of the key is Counted, and comes from an operation with known effects.
	Counted = trace.Counted
	// Added appends the change's value to the key's value.
	Added = trace.Added
	// Took removes the change's value from the beginning of the key's value, as a dequeue does.
	Took = trace.Took
	// Removed removes the key. It is not known which entry of the log did so.
	Removed = trace.Removed
)

// Effects returns the effects of an operation, given its invocation, completion and outcome. end is
// nil if the operation has not completed. known is false for an unsupported operation.
type Effects func(begin, end *history.Op, outcome history.Type) (effects []Effect, known bool)
