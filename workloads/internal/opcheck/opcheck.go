// Package opcheck is the common part of the checkers that read the operations of clients: it pairs
// invocations with their responses, collects findings, and turns them into a result.
package opcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Checker is a [check.Checker] for the operations of clients. ID is its name, and Property is the
// promise in words.
type Checker struct {
	ID, Property string
	// Evidence says what a history must contain for a Valid result to count. The checkers of workloads
	// must set it.
	Evidence check.Evidence
	// Evaluate adds the violations to ev. untested says why the operations do not test the promise, or
	// is empty. After an error the result is Unknown.
	Evaluate func(ctx context.Context, ev *Evaluation) (untested string, err error)
}

// Evaluation is one run of a [Checker]: its input and its findings so far.
type Evaluation struct {
	*check.Input
	Calls   []history.Call
	Result  check.Result   // an empty Reason is filled in from the findings
	Classes map[string]int // how many violations of each class there are
}

// Operation is a client operation with its invocation and its response.
type Operation struct {
	history.Call
	Begin    history.Op      // the invocation; its Node is the node that served the operation
	Response json.RawMessage // nil if there is none
}

// IsImported reports whether another tool recorded the history.
func (ev *Evaluation) IsImported() bool { return ev.History.Header.Workload == "" }

// Operation returns the operation at index i of Calls.
func (ev *Evaluation) Operation(i int32) *Operation {
	c := &ev.Calls[i]
	return &Operation{*c, ev.History.Served(c), ev.History.Completion(c).Value}
}

// All returns the calls in order of invocation.
func (ev *Evaluation) All() iter.Seq[*Operation] {
	return func(yield func(*Operation) bool) {
		for i := range ev.Calls {
			if !yield(ev.Operation(int32(i))) {
				return
			}
		}
	}
}

// Errorf returns an error about c.
func (c *Operation) Errorf(format string, args ...any) error {
	return fmt.Errorf("operation %d: %w", c.Begin.Index, fmt.Errorf(format, args...))
}

// ByKey holds what a checker knows of each key, in the order in which keys were first used.
type ByKey[T any] struct {
	All   []*T
	index map[string]*T
}

// Of returns the value of a key, which it creates on first use.
func (b *ByKey[T]) Of(key string) *T {
	if b.index == nil {
		b.index = map[string]*T{}
	}
	if b.index[key] == nil {
		b.index[key] = new(T)
		b.All = append(b.All, b.index[key])
	}
	return b.index[key]
}

// Add counts a violation, and keeps the first few findings of each class.
func (ev *Evaluation) Add(f check.Finding) {
	ev.Classes[f.Class]++
	if ev.Classes[f.Class] <= limit.FindingsOfClass.Value() {
		ev.Result.Findings = append(ev.Result.Findings, f)
	}
}

// Report adds a violation that c shows, alone or together with the operations in proof.
func (ev *Evaluation) Report(
	kind class.Class, c *Operation, proof []*Operation, format string, args ...any,
) {
	ev.Add(FindingOf(kind, c, proof, format, args...))
}

// ReportWrong is like [Evaluation.Report], but also marks the result of c as wrong. See
// [Operation.MarkWrong] for expected.
func (ev *Evaluation) ReportWrong(
	kind class.Class, c *Operation, proof []*Operation, expected, format string, args ...any,
) {
	ev.Add(c.MarkWrong(FindingOf(kind, c, proof, format, args...), expected))
}

// MarkWrong returns f, which must cite c, with c marked as the wrong operation. expected says what
// a correct store would have returned, and may be empty.
func (c *Operation) MarkWrong(f check.Finding, expected string) check.Finding {
	f.Wrong = &check.WrongResult{Op: c.Begin.Index, Expected: expected}
	return f
}

// Untested records the code of a reason, and returns its text for [Checker.Evaluate] to return.
func (ev *Evaluation) Untested(why *reason.Error) string {
	ev.Result.Code, ev.Result.BlockedBy = why.Code, why.BlockedBy
	return why.Text
}

// invalidReason returns the summary of the first finding, with the number of violations.
func (ev *Evaluation) invalidReason() string {
	n := len(ev.Result.Findings)
	for _, count := range ev.Classes {
		n += max(count-limit.FindingsOfClass.Value(), 0)
	}
	if n == 1 {
		return ev.Result.Findings[0].Summary()
	}
	return fmt.Sprintf("%s (%d findings)", ev.Result.Findings[0].Summary(), n)
}

// FindingOf returns a finding with the key, node and time of c. It cites the operations in proof,
// or c if proof is nil.
func FindingOf(
	kind class.Class, c *Operation, proof []*Operation, format string, args ...any,
) check.Finding {
	f := check.Finding{Class: string(kind), Key: c.Begin.Key, Node: c.Begin.Node, Time: c.From,
		Text: fmt.Sprintf(format, args...)}
	if proof == nil {
		proof = []*Operation{c}
	}
	for _, p := range proof {
		f.Ops = append(f.Ops, p.Begin.Index)
	}
	return f
}

// Name implements [check.Checker].
func (c Checker) Name() string { return c.ID }

// Needs returns the checker's [check.Evidence].
func (c Checker) Needs() check.Evidence { return c.Evidence }

// Check implements [check.Checker].
func (c Checker) Check(ctx context.Context, in *check.Input) check.Result {
	ev := &Evaluation{Input: in, Result: check.Result{Property: c.Property}, Classes: map[string]int{}}
	var untested string
	var err error
	if ev.Calls, err = in.History.Calls(); err == nil {
		untested, err = c.Evaluate(ctx, ev)
	}
	switch {
	case err != nil:
		return check.Result{Property: c.Property, Reason: err.Error(), Code: reason.CodeOf(err)}
	case len(ev.Result.Findings) > 0:
		ev.Result.Validity, ev.Result.Code = check.Invalid, ""
		ev.Result.Reason = cmp.Or(ev.Result.Reason, ev.invalidReason())
	case untested != "":
		ev.Result.Reason = untested
	default:
		ev.Result.Validity = check.Valid
	}
	return ev.Result
}
