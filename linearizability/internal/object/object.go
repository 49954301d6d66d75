// Package object decides histories of objects of any kind, given the effect of each operation on a
// state.
//
// It uses the just-in-time search of Lowe (Testing for linearizability, CCPE 2017), depth first and
// with a memory of failed configurations: an operation is placed only when a return requires it.
// Three reductions keep it exact. An observer that fits is placed at once, since it changes
// nothing. Of several operations with the same effect, the one that returns first is placed, since
// they are interchangeable. And operations that have returned are forgotten, so the size of a
// remembered configuration depends on the operations under way, not on the length of the history.
package object

import (
	"context"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// State is the number of a state of the object. The caller assigns the numbers; only equality
// matters. The object begins in state 0.
type State int32

// Op is an operation on an object. It takes effect at one point in time from Call to Ret, both
// included.
type Op struct {
	Call, Ret int64
	// Class identifies what the operation does and returns: operations of the same class have the same
	// effect.
	Class int32
	// Observer says that it never changes the state.
	Observer bool
	// Maybe says that it may take effect at any time from Call on, once, or never. Its Ret is
	// [register.Never].
	Maybe bool
}

// Step returns the states in which an operation of a class can leave an object that is in state s,
// or none if it cannot happen there. The result is not modified or kept. The same arguments must
// give the same result.
type Step func(s State, class int32) []State

// Decide searches for an order in which ops can have happened. A Legal decision includes that
// order. The result is Undecided if the budget is used up or ctx is done.
func Decide(ctx context.Context, ops []Op, step Step, budget register.Budget) register.Decision {
	s := newSearch(ctx, ops, step, budget)
	found := s.run()
	d := register.Decision{Steps: s.steps}
	switch {
	case s.stopped:
		d.Reason = budget.Spent(ctx, s.steps)
		d.Upto = s.upto
	case found:
		d.Answer, d.Order = register.Legal, s.order
	default:
		d.Answer = register.Illegal
	}
	return d
}
