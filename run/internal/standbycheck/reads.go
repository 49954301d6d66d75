package standbycheck

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads"
)

// Reads checks that reads on standbys return a committed state, of any age. It uses those checkers
// of the workload that allow stale reads.
type Reads struct{ Workload workloads.Workload }

// Name implements [check.Checker].
func (Reads) Name() string { return "standby-reads" }

// Check implements [check.Checker].
func (r Reads) Check(ctx context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "standbys return only committed data", Validity: check.Valid}
	count, unchecked := 0, "staleness, long forks"
	for _, c := range r.checkers() {
		until := history.Never
		if c.Name() == "transactions" {
			if until = firstUnknownOutcome(in.History); until != history.Never {
				unchecked += ", the order of lists and transactions after the unknown outcome at " +
					phrase.Time(until)
			}
		}
		part, reads := checkStandbyReads(ctx, c, in, until)
		count = max(count, reads)
		if until != history.Never && part.Validity != check.Invalid {
			// No failover explains a value that was never stored.
			all, _ := checkStandbyReads(ctx, c, in, history.Never)
			part.Include(all.Only(func(f check.Finding) bool {
				return class.Class(f.Class).IsNeverStored()
			}))
		}
		res.Include(part)
	}
	res.Summary = phrase.Count(count, "read") + " on standbys; not checked: " + unchecked
	if count == 0 && res.Validity == check.Valid {
		res.Summary = ""
		res.Skip("no read on a standby could be checked before the end of the run", "")
	}
	return res
}

// checkStandbyReads runs c with the reads on standbys that ended before until, and counts them. The
// result has only the findings that involve such a read.
func checkStandbyReads(
	ctx context.Context, c check.Checker, in *check.Input, until time.Duration,
) (res check.Result, count int) {
	view, reads := withStandbyReads(in, until)
	if len(reads) == 0 {
		return check.Result{Validity: check.NotObservable}, 0
	}
	res = c.Check(ctx, view).Only(func(f check.Finding) bool {
		return slices.ContainsFunc(f.Ops, func(i int64) bool { return reads[i] }) && !mayBeLongFork(f)
	})
	for i := range res.Findings {
		res.Findings[i].Text += "\nThis involves a read on a standby, which the history lists as failed."
	}
	return res, len(reads)
}

// checkers returns the checkers of the workload that allow stale reads without hiding them.
func (r Reads) checkers() (all []check.Checker) {
	candidates := slices.Concat(r.Workload.Checkers(), workloads.CheckersFor(r.Workload, sut.Eventual))
	for _, name := range []string{"reads", "bank", "transactions"} {
		hasName := func(c check.Checker) bool { return c.Name() == name }
		if i := slices.IndexFunc(candidates, hasName); i >= 0 {
			all = append(all, candidates[i])
		}
	}
	return all
}

// mayBeLongFork reports whether f may only show that two nodes saw independent commits in different
// orders. A correct PostgreSQL does that: only its standbys make commits visible in log order.
func mayBeLongFork(f check.Finding) bool {
	return f.Class == string(class.GNonadjacent) || f.Basis == class.BySearch
}

// firstUnknownOutcome returns when the first operation with an unknown outcome began. A standby may
// show its write before a failover discards it, so later reads need not fit one order of writes.
func firstUnknownOutcome(h *history.History) time.Duration {
	first := history.Never
	calls, _ := h.Calls() // the workload's checkers report the error
	for _, c := range calls {
		if c.Outcome == history.Info {
			first = min(first, c.From)
		}
	}
	return first
}

// withStandbyReads returns a copy of in with the promises of a standby. Its reads on standbys have
// succeeded if they ended before until and before the final reads. reads has their invocations.
func withStandbyReads(in *check.Input, until time.Duration) (_ *check.Input, reads map[int64]bool) {
	h := &history.History{Header: in.History.Header, Complete: in.History.Complete}
	reads, invoked := map[int64]bool{}, map[history.Process]int64{}
	for op := range in.History.Ops.All() {
		switch {
		case op.Type == history.Invoke:
			invoked[op.Process] = op.Index
		case op.F == "phase" && string(op.Value) == `"final"`:
			until = 0
		case standby.IsRead(&op) && op.Time < until:
			op.Type, op.FromRead, op.Error = history.Ok, false, ""
			reads[invoked[op.Process]] = true
		}
		h.Ops.Append(op)
	}
	promises := in.Promises
	promises.Reads = string(sut.Eventual)
	if level := txn.Consistency(promises.Consistency); level.IsStrict() || level.DependsOnOrder() {
		promises.Consistency = string(txn.SnapshotIsolation)
	}
	return &check.Input{History: h, Promises: promises}, reads
}
