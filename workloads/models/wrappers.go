package models

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// wrap adds to the checker of a model the checks that histories of other programs need.
func wrap(c check.Checker, model string) check.Checker {
	switch {
	case strings.HasSuffix(model, "set"):
		c = needsListReads{wrapped{c}}
	case strings.HasSuffix(model, "register"):
		c = withVersions{wrapped{c}}
	}
	return needsSuccess{wrapped{c}}
}

// wrapped is embedded by checkers that wrap another checker. It forwards [check.Prover], which
// embedding the interface alone would hide.
type wrapped struct{ check.Checker }

// Proves implements [check.Prover].
func (w wrapped) Proves(found check.Finding) bool {
	p, ok := w.Checker.(check.Prover)
	return ok && p.Proves(found)
}

// needsSuccess makes a result Unknown if no operation succeeded, unless it is Invalid.
type needsSuccess struct{ wrapped }

// Check implements [check.Checker].
func (c needsSuccess) Check(ctx context.Context, in *check.Input) check.Result {
	res := c.Checker.Check(ctx, in)
	if res.Validity == check.Invalid {
		return res
	}
	for op := range in.History.Ops.All() {
		if op.Type == history.Ok && op.Process.IsClient() {
			return res
		}
	}
	return check.Result{Property: res.Property, Reason: errNoSuccess.Text, Code: errNoSuccess.Code}
}

// withVersions also checks the store's version numbers, which may show what values do not.
type withVersions struct{ wrapped }

// Check implements [check.Checker].
func (c withVersions) Check(ctx context.Context, in *check.Input) check.Result {
	res := c.Checker.Check(ctx, in)
	if res.Validity == check.Invalid {
		return res
	}
	versions := Versions.Check(ctx, in)
	if res.Include(versions); res.Validity == check.Invalid {
		res.Property, res.Summary, res.Details = versions.Property, versions.Summary, versions.Details
	}
	return res
}

// needsListReads makes a result Unknown if a read of a set did not return a list.
type needsListReads struct{ wrapped }

// Check implements [check.Checker].
func (c needsListReads) Check(ctx context.Context, in *check.Input) check.Result {
	for op := range in.History.Ops.All() {
		if op.Type != history.Ok || !op.Process.IsClient() {
			continue
		}
		if err := checkSetRead(&op); err != nil {
			return check.Result{Property: "linearizable reads and writes", Reason: err.Error()}
		}
	}
	return c.Checker.Check(ctx, in)
}

// checkSetRead returns an error if op is a read whose response cannot come from a set.
func checkSetRead(op *history.Op) error {
	if op.F == "read" && len(op.Value) > 0 && op.Value[0] != '[' && string(op.Value) != "null" {
		return fmt.Errorf("operation %d: the answer %.40s to a read of a set is not a list", op.Index,
			op.Value)
	}
	return nil
}
