// Package standby defines how the reads of a read-only standby get into a history.
//
// A standby does not serve clients: its responses must not hide an outage of the primary, and may
// show a write that a failover then discards. So a read on a standby is recorded as failed, and
// keeps its result for the checkers of standbys. All other checkers see only a refusal.
package standby

import (
	"context"
	"errors"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// ErrReadOnly is the error of every operation that a standby has refused or responded to.
var ErrReadOnly = errors.New("the node is a read-only standby")

type usedKey struct{}

// Allow returns a context in which op may read from a standby, unless its purpose is to write.
// After the operation, used reports whether its last transaction ran on a standby.
func Allow(ctx context.Context, op *history.Op) (_ context.Context, used *bool) {
	used = new(bool)
	if !op.OnlyReads() && op.F != "balance" && op.F != "txn" {
		return ctx, used
	}
	return context.WithValue(ctx, usedKey{}, used), used
}

// Record records whether a transaction runs on a standby, and reports whether ctx allows that.
func Record(ctx context.Context, onStandby bool) (allowed bool) {
	used, allowed := ctx.Value(usedKey{}).(*bool)
	if allowed {
		*used = onStandby
	}
	return allowed
}

// MarkRead turns a successful operation into a read on a standby.
func MarkRead(op *history.Op) {
	op.Type, op.FromRead, op.Error = history.Fail, true, ErrReadOnly.Error()
}

// IsRead reports whether op is the completion of a read on a standby, with the result in its Value.
func IsRead(op *history.Op) bool { return op.Type == history.Fail && op.FromRead }

// Observation is the name of the observation whose value is a [Comparison].
const Observation = "standby"

// Comparison says how a standby differed from the primary at the end of a run.
type Comparison struct {
	// Keys counts the final reads, and Unmatched those that never returned the primary's result.
	Keys      int `json:"keys"`
	Unmatched int `json:"unmatched"`
	// Example describes an unmatched read.
	Example string `json:"example,omitempty"`
	// Unchanged is how long all unmatched reads kept returning the same results.
	Unchanged time.Duration `json:"unchanged_ns,omitempty"`
	// Writable says that the node served a read as a primary: the cluster has two primaries.
	Writable bool `json:"writable,omitempty"`
	// Error says why the last attempt to compare the nodes failed.
	Error string `json:"error,omitempty"`
}
