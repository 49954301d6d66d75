package models

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// convergedRegisters checks the changes and the final reads of registers whose other reads may be
// stale. Most tests of registers have no final reads, so only a read that is marked as final can
// make the result Invalid.
type convergedRegisters struct{ check.Checker }

// Check implements [check.Checker].
func (c convergedRegisters) Check(ctx context.Context, in *check.Input) (res check.Result) {
	defer func() {
		res.Property = "linearizable writes and final reads"
		res.Term = res.Property
	}()
	h := in.History
	calls, err := h.Calls()
	if err != nil {
		return check.Result{Reason: err.Error()}
	}
	res = c.checkWithReads(ctx, in, func(read *history.Op) bool { return isMarkedFinal(h, read) })
	if res.Validity != check.Valid {
		return res
	}
	if !showsAnyWrite(h, calls) {
		return check.Result{Reason: "no read returned a value that a client wrote, so all writes may " +
			"be lost; end the test with final reads"}
	}
	if marksFinalReads(h, calls) {
		return res
	}
	res.Summary += "; no read is marked as final, so a lost write can pass for a stale read"
	late := lateReads(in, calls)
	if len(late) == 0 {
		return res
	}
	withLate := c.checkWithReads(ctx, in, func(read *history.Op) bool { return late[read.Index] })
	if withLate.Validity == check.Invalid {
		why := unmarkedLastRead(withLate.Findings[0].Time)
		return check.Result{Reason: why.Text, Code: why.Code}
	}
	res.Include(withLate)
	return res
}

// checkWithReads checks all changes, and the reads that keep selects.
func (c convergedRegisters) checkWithReads(
	ctx context.Context, in *check.Input, keep func(read *history.Op) bool,
) check.Result {
	part, err := in.History.Part(func(op *history.Op) bool { return !isRead(op.F) || keep(op) })
	if err != nil {
		return check.Result{Reason: err.Error()}
	}
	in = &check.Input{History: part, Promises: in.Promises}
	return wrap(c.Checker, "register").Check(ctx, in)
}

// showsAnyWrite reports whether a read returned a value that a client wrote.
func showsAnyWrite(h *history.History, calls []history.Call) bool {
	written := map[[2]string]bool{}
	for i := range calls {
		op := h.Invocation(&calls[i])
		for _, s := range writesAndReads(&op, nil) {
			if s.F == "w" && op.Process != history.Initial {
				written[[2]string{s.Key, string(s.Value)}] = true
			}
		}
	}
	for i := range calls {
		op := h.Completion(&calls[i])
		if calls[i].Outcome == history.Ok && isRead(op.F) &&
			written[[2]string{op.Key, string(op.Value)}] {
			return true
		}
	}
	return false
}

// lateReads returns the invocations of the reads that may have been meant as final: the last read
// of each key, if the nodes had time to converge after the last change of the key.
func lateReads(in *check.Input, calls []history.Call) map[int64]bool {
	lastChange, lastRead := map[string]time.Duration{}, map[string]history.Call{}
	for _, c := range calls {
		switch op := in.History.Invocation(&c); {
		case c.Outcome != history.Ok:
		case isRead(op.F):
			lastRead[op.Key] = c
		default:
			lastChange[op.Key] = max(lastChange[op.Key], c.To)
		}
	}
	late := map[int64]bool{}
	for key, read := range lastRead {
		if in.HadTimeToConverge(lastChange[key], read.From) {
			late[int64(read.Invoke)] = true
		}
	}
	return late
}
