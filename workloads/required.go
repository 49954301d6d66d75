package workloads

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// maxRequiredAttempts is how often a required operation is tried. After that it is left to chance,
// so that a function that never succeeds does not crowd out the other functions.
const maxRequiredAttempts = 30

// requiredOp generates an operation that must succeed for the workload to test anything. It is
// called once for each attempt. previous is the completion of the preceding required operation.
type requiredOp func(previous history.Op) history.Op

// requiredFirst begins a run with the operations that the checkers need, since a short or slow run
// might never choose them. Each required operation starts when the preceding one has succeeded.
// While an attempt is under way, other clients get random operations.
type requiredFirst struct {
	Operations
	todo      []requiredOp  // the required operations that have not succeeded yet
	previous  history.Op    // the completion of the last required operation that succeeded
	running   *history.Op   // the attempt of todo[0] that is under way, or nil
	attempts  int           // unsuccessful attempts of todo[0]
	notBefore time.Duration // the earliest time of the next attempt
}

// beginWith returns a generator that puts the required operations before those of ops.
func beginWith(ops Operations, required ...requiredOp) *requiredFirst {
	return &requiredFirst{Operations: ops, todo: required}
}

// HasRequired reports whether the next operation is required; see [Operations].
func (r *requiredFirst) HasRequired() bool {
	return len(r.todo) > 0 && r.running == nil && r.attempts < maxRequiredAttempts
}

func (r *requiredFirst) isDue(now time.Duration) bool {
	return r.HasRequired() && now >= r.notBefore
}

// Next implements [generator.Generator].
func (r *requiredFirst) Next(now time.Duration, worker int) (history.Op, generator.State) {
	if !r.isDue(now) {
		return r.Operations.Next(now, worker)
	}
	r.running = new(r.todo[0](r.previous))
	return *r.running, generator.Ready
}

// Update implements [generator.Generator]. A random operation with the same function and key counts
// as the attempt.
func (r *requiredFirst) Update(done history.Op) {
	r.Operations.Update(done)
	if r.running == nil || done.F != r.running.F || done.Key != r.running.Key {
		return
	}
	r.running = nil
	switch {
	case done.Type == history.Ok:
		r.todo, r.previous, r.attempts = r.todo[1:], done, 0
	case wasSkipped(done):
		r.notBefore = done.Time + 1
	default:
		r.attempts++
	}
}

// wasSkipped reports whether an operation was never sent, since the caller wanted another function.
func wasSkipped(done history.Op) bool { return done.Type == history.Fail && done.Node == "" }

// withNumber returns a required operation with function f, a random key and a unique number.
func (w *workingSet) withNumber(f string) requiredOp {
	return func(history.Op) history.Op {
		return history.Op{F: f, Key: w.key(w.pick()), Value: w.nextValue()}
	}
}

// onSameKey returns a required operation with function f on the key of the operation before it.
func onSameKey(f string) requiredOp {
	return func(previous history.Op) history.Op { return history.Op{F: f, Key: previous.Key} }
}
