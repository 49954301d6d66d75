// Package opcheck is the common part of the checkers that read the operations of clients: it pairs
// invocations with their answers, collects findings, and turns them into a result.
package opcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/finding/limit"
	"github.com/raftcheck/raftcheck/internal/finding/reason"
)

// Checker is a [check.Checker] for the operations of clients. ID is its name, and Property is the
// promise in words.
type Checker struct {
	ID, Property string
	// Evidence is required of the checkers of workloads.
	Evidence check.Evidence
	// Judge adds the violations to j. untested says why the operations do not test the promise, or is
	// empty. After an error the result is Unknown.
	Judge func(ctx context.Context, j *Judgement) (untested string, err error)
}

// Judgement holds the input of a checker and its findings.
type Judgement struct {
	*check.Input
	Calls   []history.Call
	Result  check.Result   // an empty Reason is filled in from the findings
	Classes map[string]int // how many violations of each class there are
}

// Operation is a client operation with its invocation and its answer.
type Operation struct {
	history.Call
	Begin  history.Op      // with the node that served it
	Answer json.RawMessage // nil if there is none
}

// Operation returns the operation at index i of Calls.
func (j *Judgement) Operation(i int32) *Operation {
	c := &j.Calls[i]
	return &Operation{*c, j.History.Served(c), j.History.Completion(c).Value}
}

// All returns the calls in order of invocation.
func (j *Judgement) All() iter.Seq[*Operation] {
	return func(yield func(*Operation) bool) {
		for i := range j.Calls {
			if !yield(j.Operation(int32(i))) {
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
	All []*T
	at  map[string]*T
}

// Of returns the value of a key, which it creates on first use.
func (b *ByKey[T]) Of(key string) *T {
	if b.at == nil {
		b.at = map[string]*T{}
	}
	if b.at[key] == nil {
		b.at[key] = new(T)
		b.All = append(b.All, b.at[key])
	}
	return b.at[key]
}

// Add counts a violation, and keeps the first few findings of each class.
func (j *Judgement) Add(f check.Finding) {
	if j.Classes[f.Class]++; j.Classes[f.Class] <= limit.FindingsOfClass.Value() {
		j.Result.Findings = append(j.Result.Findings, f)
	}
}

// Found adds a violation that c shows, alone or together with the calls in proof.
func (j *Judgement) Found(
	kind class.Class, c *Operation, proof []*Operation, format string, args ...any,
) {
	j.Add(FindingOf(kind, c, proof, format, args...))
}

// Wrong is [Judgement.Found] for a violation that lies in the result of c. See [Operation.Marked]
// for expected.
func (j *Judgement) Wrong(
	kind class.Class, c *Operation, proof []*Operation, expected, format string, args ...any,
) {
	j.Add(c.Marked(FindingOf(kind, c, proof, format, args...), expected))
}

// Marked returns f, which must cite c, with c marked as the wrong operation. expected says what a
// correct store would have returned, and may be empty.
func (c *Operation) Marked(f check.Finding, expected string) check.Finding {
	f.Wrong = &check.WrongResult{Op: c.Begin.Index, Expected: expected}
	return f
}

// Untested records the code of a reason, and returns its text for [Checker.Judge] to return.
func (j *Judgement) Untested(why *reason.Error) string {
	j.Result.Code = why.Code
	return why.Text
}

// brokenReason returns the summary of the first finding, with the number of violations.
func (j *Judgement) brokenReason() string {
	n := len(j.Result.Findings)
	for _, count := range j.Classes {
		n += max(count-limit.FindingsOfClass.Value(), 0)
	}
	if n == 1 {
		return j.Result.Findings[0].Summary()
	}
	return fmt.Sprintf("%s (%d findings)", j.Result.Findings[0].Summary(), n)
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
	j := &Judgement{Input: in, Result: check.Result{Property: c.Property}, Classes: map[string]int{}}
	var untested string
	var err error
	if j.Calls, err = in.History.Calls(); err == nil {
		untested, err = c.Judge(ctx, j)
	}
	switch {
	case err != nil:
		return check.Result{Property: c.Property, Reason: err.Error(), Code: reason.CodeOf(err)}
	case len(j.Result.Findings) > 0:
		j.Result.Validity, j.Result.Code = check.Invalid, ""
		j.Result.Reason = cmp.Or(j.Result.Reason, j.brokenReason())
	case untested != "":
		j.Result.Reason = untested
	default:
		j.Result.Validity = check.Valid
	}
	return j.Result
}
