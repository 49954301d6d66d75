// Package stale checks the histories of stores whose reads may be stale. It splits the promise in
// two. [HideStaleReads] lets any checker check everything except for the reads that may be stale:
// the writes, and the final reads, which come after the cluster has had time to converge. [Checker]
// checks the other reads.
//
// The two parts together are sound and complete for [sut.Eventual]. For [sut.Sequential] they are
// sound, but not complete: they know the order of two writes only from their times and from
// compare-and-sets, and so miss that two clients saw overlapping writes in opposite orders.
package stale

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// FinalRound returns when the last round of final reads began, or [history.Never].
func FinalRound(h *history.History) time.Duration {
	began := history.Never
	for op := range h.Ops.Others() {
		if beginsRound(&op) {
			began = op.Time
		}
	}
	return began
}

// EndedEarly reports whether the last round of final reads began while the nodes still had time to
// converge. In a passive run, which only observes an existing cluster, that time is unlimited
// unless the user has set a recovery limit.
func EndedEarly(in *check.Input) bool {
	if in.Promises.Attached.IsPassive() && in.Promises.RecoveryLimit == 0 {
		return true
	}
	return FinalRound(in.History)-lastWrite(in.History) < in.Promises.RecoveryLimit
}

// beginsRound reports whether op marks the beginning of a round of final reads.
func beginsRound(op *history.Op) bool {
	return op.Process == history.Observer && op.F == "phase" && string(op.Value) == `"final"`
}

// HideStaleReads returns a checker that hides the reads that may be stale from c. It is only for
// stores whose reads may be stale.
func HideStaleReads(c check.Checker) check.Checker { return staleReadFilter{c} }

type staleReadFilter struct{ check.Checker }

// Needs returns the checker's [check.Evidence].
func (filter staleReadFilter) Needs() check.Evidence { return check.EvidenceOf(filter.Checker) }

// Check implements [check.Checker].
func (filter staleReadFilter) Check(ctx context.Context, in *check.Input) check.Result {
	res := filter.checkWithReadsFrom(ctx, in, FinalRound(in.History))
	if res.Validity == check.Invalid && EndedEarly(in) {
		// The run ended before its last round, so the final reads may only be stale.
		if res = filter.checkWithReadsFrom(ctx, in, history.Never); res.Validity != check.Invalid {
			res.Validity, res.Reason, res.Code = check.Unknown, errEndedEarly.Text, errEndedEarly.Code
			if in.Promises.Attached.IsPassive() {
				res.Reason += "; --recovery-limit sets that time"
			}
		}
	}
	if res.Validity != check.Invalid {
		res.Include(filter.neverStored(ctx, in))
	}
	if filter.Name() == "linearizability" {
		res.Property = "linearizable writes and final reads"
		res.Term = res.Property
	}
	for i, f := range res.Findings {
		// The reads that may be stale are hidden, so a read that still misses a write shows that the
		// write was lost.
		if f.Like(check.Finding{Class: string(class.StaleRead)}) {
			res.Findings[i].Class = string(class.LostWrite)
			res.Findings[i].Text += "\nThis store may serve stale reads, but its writes and the final " +
				"reads must see every acknowledged write."
		}
	}
	return res
}

// neverStored checks the hidden reads of lists and queues, which [Checker] does not know. Its
// result has only the findings that no delay explains.
func (filter staleReadFilter) neverStored(ctx context.Context, in *check.Input) check.Result {
	if name := filter.Name(); name != "transactions" && name != "queue" {
		return check.Result{Validity: check.NotObservable}
	}
	promises := in.Promises
	if promises.Consistency != string(txn.ReadUncommitted) {
		promises.Consistency = string(txn.ReadCommitted) // stronger levels only add cycles
	}
	res := filter.Checker.Check(ctx, &check.Input{History: in.History, Promises: promises})
	return res.Only(func(f check.Finding) bool { return class.Class(f.Class).IsNeverStored() })
}

// checkWithReadsFrom checks the history without the reads that began before the time from.
func (filter staleReadFilter) checkWithReadsFrom(
	ctx context.Context, in *check.Input, from time.Duration,
) check.Result {
	calls, err := in.History.Calls()
	if err != nil {
		return check.Result{Reason: err.Error()}
	}
	hidden := map[int64]bool{}
	for i := range calls {
		begin, end := in.History.Invocation(&calls[i]), in.History.Completion(&calls[i])
		if begin.Time < from && isRead(&begin, &end) {
			hidden[begin.Index] = true
		}
	}
	part, err := in.History.Part(func(begin *history.Op) bool { return !hidden[begin.Index] })
	if err != nil {
		return check.Result{Reason: err.Error()}
	}
	return filter.Checker.Check(ctx, &check.Input{History: part, Promises: in.Promises, Dir: in.Dir})
}

// isRead reports whether an operation is a read, or has a response that was derived from a read. A
// watch may be late under any promise, so it does not count.
func isRead(begin, end *history.Op) bool {
	return begin.OnlyReads() && begin.F != "watch" || begin.F == "balance" || end.FromRead ||
		begin.F == "dequeue" && end.IsLast()
}

// lastWrite returns when the last write before the final reads began.
func lastWrite(h *history.History) (began time.Duration) {
	for op := range h.Ops.All() {
		if beginsRound(&op) {
			break
		}
		if op.Process.IsClient() && op.Type == history.Invoke && !op.OnlyReads() {
			began = op.Time
		}
	}
	return began
}
