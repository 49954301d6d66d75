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
		view, reads := withStandbyReads(in, until)
		count = max(count, len(reads))
		part := c.Check(ctx, view)
		if part.Validity == check.Unknown {
			unchecked += ", " + c.Name() + " (" + part.Reason + ")"
		}
		if until != history.Never && len(part.Findings) == 0 {
			// No failover explains a value that was never stored.
			view, reads = withStandbyReads(in, history.Never)
			part.Findings = slices.DeleteFunc(c.Check(ctx, view).Findings, func(f check.Finding) bool {
				return !class.Class(f.Class).IsNeverStored()
			})
		}
		for _, f := range part.Findings {
			if slices.ContainsFunc(f.Ops, func(i int64) bool { return reads[i] }) && !mayBeLongFork(f) {
				f.Text += "\nThis involves a read on a standby, which the history lists as failed."
				res.Findings = append(res.Findings, f)
			}
		}
	}
	res.Summary = phrase.Count(count, "read") + " on standbys; not checked: " + unchecked
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = check.Invalid, res.Findings[0].Summary()
	case ctx.Err() != nil:
		res.Validity, res.Reason = check.Unknown, check.OutOfTime(context.Cause(ctx))
	case count == 0:
		res.Validity, res.Summary = check.NotObservable, ""
		res.Reason = "no read on a standby could be checked before the end of the run"
	}
	return res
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
