package workloads

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// maxRequiredAttempts is how often a required operation is tried. After that it is left to chance,
// so that a function that never succeeds does not crowd out the other functions.
const maxRequiredAttempts = 30

// requiredOp returns a new attempt of an operation without which a workload tests nothing. previous
// is the completion of the required operation before it.
type requiredOp func(previous history.Op) history.Op

// requiredFirst begins a run with the operations that the checkers need, since a short or slow run
// might never draw them. Each follows when the operation before it has succeeded. While an attempt
// is under way, other clients get random operations.
type requiredFirst struct {
	Operations
	todo      []requiredOp
	previous  history.Op
	running   *history.Op // the attempt of todo[0] that is under way, or nil
	attempts  int
	notBefore time.Duration // the earliest time of the next attempt
}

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
		return history.Op{F: f, Key: w.key(w.pick()), Value: w.next()}
	}
}

// onSameKey returns a required operation with function f on the key of the operation before it.
func onSameKey(f string) requiredOp {
	return func(previous history.Op) history.Op { return history.Op{F: f, Key: previous.Key} }
}
