// Package register defines the operations on one register and their effects, for all engines of the
// linearizability checker. It does not depend on histories, keys or files.
//
// Times are integers. An operation takes effect at one point in time between its Call and its Ret,
// both included. So a precedes b only if a.Ret < b.Call: at equal times they are concurrent.
package register

import (
	"context"
	"fmt"
	"math"
)

// Value is the number of a value of a register. The caller numbers the values densely; only
// equality matters.
type Value uint32

// Absent is the value of a register to which nothing was written, or whose key was deleted.
const Absent Value = 0

// Never is the Ret of an operation that may take effect at any later time.
const Never int64 = math.MaxInt64

// Kind is what an operation does. The zero value is not a kind.
type Kind uint8

const (
	// Read finds A.
	Read Kind = iota + 1
	// Write sets the register to B, whatever it held. A delete writes [Absent].
	Write
	// CAS finds A and sets the register to B.
	CAS
	// Miss finds a value other than A: a compare-and-set was refused, and the store did not return
	// what it found. If the store did, the operation is a Read of that value.
	Miss
	// Impossible cannot happen: a compare-and-set was refused although it found the expected value.
	Impossible
)

// Op is an operation on a register.
type Op struct {
	Kind Kind
	// Maybe says that the operation is indeterminate: it may take effect at any time from Call on,
	// once, or never. Only a Write or a CAS can be a Maybe, and its Ret is [Never]. A CAS that does
	// not find A has no effect, which counts as never.
	Maybe bool
	// A is the value that the operation finds or expects, and B the value that it writes; see [Kind].
	A, B Value
	// Call and Ret bound the time at which it took effect.
	Call, Ret int64
	// ID is for the caller, for example an index into its history.
	ID int32
}

// Step applies o to a register that holds v. It returns the new value, and false if o is impossible
// in that state. An indeterminate operation is treated as taking effect.
func (o *Op) Step(v Value) (Value, bool) {
	switch o.Kind {
	case Read:
		return v, v == o.A
	case Write:
		return o.B, true
	case CAS:
		return o.B, v == o.A
	case Miss:
		return v, v != o.A
	}
	return v, false
}

// Mutates reports whether o may change the register.
func (o *Op) Mutates() bool { return o.Kind == Write || o.Kind == CAS }

// Observes reports whether o shows what the register held, and returns that value.
func (o *Op) Observes() (Value, bool) { return o.A, o.Kind == Read || o.Kind == CAS }

// Valid returns an error if o is malformed.
func (o *Op) Valid() error {
	switch {
	case o.Kind < Read || o.Kind > Impossible:
		return fmt.Errorf("operation %d has no kind", o.ID)
	case o.Ret < o.Call:
		return fmt.Errorf("operation %d returns before it is called", o.ID)
	case o.Maybe && (!o.Mutates() || o.Ret != Never):
		return fmt.Errorf("operation %d cannot be indeterminate", o.ID)
	}
	return nil
}

func (o *Op) String() string {
	maybe := ""
	if o.Maybe {
		maybe = "?"
	}
	switch o.Kind {
	case Read:
		return fmt.Sprintf("read=%d", o.A)
	case Write:
		return fmt.Sprintf("write%s %d", maybe, o.B)
	case CAS:
		return fmt.Sprintf("cas%s %d->%d", maybe, o.A, o.B)
	case Miss:
		return fmt.Sprintf("cas not %d", o.A)
	}
	return "impossible"
}

// Budget bounds the work of a decision. It counts steps instead of time, so the same history gives
// the same result on any machine.
type Budget struct {
	// Steps bounds how often an operation is tried on a state.
	Steps int64
	// Bytes is a rough limit for the memory of a search.
	Bytes int64
}

// Answer is the result of an engine. The zero value means that it could not decide.
type Answer uint8

const (
	// Undecided: the budget ran out, or the engine does not support the history.
	Undecided Answer = iota
	// Legal: there is an order in which all operations happened.
	Legal
	// Illegal: there is no such order.
	Illegal
)

func (a Answer) String() string {
	switch a {
	case Legal:
		return "legal"
	case Illegal:
		return "illegal"
	}
	return "undecided"
}

// Decision is the result of an engine for a history.
type Decision struct {
	Answer Answer
	// Order, if Legal, is an order in which the operations can have happened, as indexes into the
	// history. A Maybe that is not in it never happened.
	Order []int32
	// Core, if Illegal, holds indexes of operations that cannot all have happened; nil if the engine
	// does not know a smaller set than all.
	Core []int32
	// Steps is how much of the budget was used.
	Steps int64
	// Upto, if Undecided, is a time: the operations that had returned by then are legal.
	Upto int64
	// Reason says why it is Undecided.
	Reason string
}

// Spent returns the reason why a search was stopped after this many steps: ctx is done, or the
// budget is used up.
func (b Budget) Spent(ctx context.Context, steps int64) string {
	switch {
	case ctx.Err() != nil:
		return "it ran out of time"
	case steps > b.Steps:
		return fmt.Sprintf("it ran out of steps, after %d", b.Steps)
	}
	return fmt.Sprintf("it ran out of memory: it takes more than %d MiB", b.Bytes>>20)
}
