package models

import (
	"cmp"
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// whyInconclusive returns the reason why dependency cycles alone cannot decide the history, or nil
// if they can. If a value is written twice, a read does not show which write it saw, so even a
// cycle proves nothing, and cyclesUnsound is true. If a register is written without being read, the
// order of its versions is not fully known, so a violation may cause no cycle.
func (c Transactions) whyInconclusive(
	calls []history.Call, txns []txn.Txn,
) (why *reason.Error, cyclesUnsound bool) {
	if key, value, writers, twice := txn.Repeated(txns); twice {
		return repeatedWrite(key, value, calls[writers[0]].Invoke, calls[writers[1]].Invoke), true
	}
	if !c.registers || !c.consistency.IsStrict() { // package txn decides the weaker levels
		return nil, false
	}
	if blind := blindWrites(txns); blind > 0 {
		return unorderedWrites(blind), false
	}
	return nil, false
}

// tryOrders searches for an order of all transactions within the budget: first for an order that
// respects real time, then for any order if the consistency model ignores real time. If an order
// exists, every guarantee holds; if no order exists, serializability is violated.
func (c Transactions) tryOrders(
	ctx context.Context, ev *opcheck.Evaluation, txns []txn.Txn, why *reason.Error,
) check.Result {
	opts := linearizability.Options{Model: "multi-register"}
	res := linearizability.NewChecker(opts).Check(ctx, ev.Input)
	if res.Validity == check.Invalid && !c.consistency.IsStrict() {
		opts.Budget.Steps = 2_000_000 // there are many more orders
		concurrent := allConcurrent(ev)
		res = linearizability.NewChecker(opts).Check(ctx, &check.Input{History: concurrent})
		if res.Validity == check.Invalid {
			res = c.unserializableResult(ev, txns, concurrent, res)
		} else if res.Validity == check.Valid && c.consistency.IsStrongSession() {
			res = check.Result{Reason: errSessionsUnchecked.Text, Code: errSessionsUnchecked.Code}
		}
	}
	if res.Validity == check.Unknown {
		res.Code = why.Code + "; " + cmp.Or(res.Code, res.Reason)
		res.Reason = why.Text + "; " + res.Reason
	}
	return res
}

// unserializableResult returns the result for transactions that have no serial order. res is the
// Invalid result for concurrent, the history that [allConcurrent] returned.
func (c Transactions) unserializableResult(
	ev *opcheck.Evaluation, txns []txn.Txn, concurrent *history.History, res check.Result,
) check.Result {
	if !c.consistency.IsSerializable() {
		why := undecidedBySearch(c.consistency)
		return check.Result{Reason: why.Text, Code: why.Code}
	}
	for i, f := range res.Findings {
		x := txn.Anomaly{Name: string(class.NotSerializable), Text: "No serial order of the " +
			"transactions explains what they read, even if their timing is ignored."}
		for _, op := range f.Ops {
			x.Txns = append(x.Txns, int(concurrent.Ops.At(int(op)).Process))
		}
		res.Findings[i] = describeAnomaly(ev, ev.Calls, txns, x)
	}
	res.Reason = res.Findings[0].Summary()
	return res
}

// allConcurrent returns a history in which all operations run at the same time, after the initial
// values have been written. The process of an operation is its index in [history.History.Calls].
func allConcurrent(ev *opcheck.Evaluation) *history.History {
	out := &history.History{Header: ev.History.Header, Complete: ev.History.Complete}
	now := time.Duration(0)
	add := func(op history.Op, call int) {
		op.Process, op.Time, op.Start = history.Process(call), now, 0
		out.Ops.Append(op)
	}
	var running []int
	for i := range ev.Calls {
		op := ev.History.Invocation(&ev.Calls[i])
		add(op, i)
		if op.Process == history.Initial {
			add(ev.History.Completion(&ev.Calls[i]), i)
			now++
		} else if ev.Calls[i].Outcome != history.Info {
			running = append(running, i)
		}
	}
	now++
	for _, i := range running {
		add(ev.History.Completion(&ev.Calls[i]), i)
	}
	return out
}

// blindWrites counts writes of registers that the same transaction had not read before.
func blindWrites(txns []txn.Txn) (n int) {
	for i := range txns {
		known := map[string]bool{}
		for _, s := range txns[i].Steps {
			if s.Kind == txn.Write && !known[s.Key] {
				n++
			}
			known[s.Key] = true
		}
	}
	return n
}
