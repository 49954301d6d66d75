package models

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// eventualSet checks each read of a set on its own. No read may return an element that was never
// added, and final reads must return every element whose add was acknowledged.
var eventualSet = opcheck.Checker{ID: "final reads", Property: finalReadsProperty,
	Evaluate: checkFinalSets}

// finalReadsProperty is the property of models in which only the final reads must be up to date.
const finalReadsProperty = "final reads have all that was acknowledged"

func checkFinalSets(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	finals := finalReads(ev.History, ev.Calls)
	sets, err := decodeSets(ev)
	if err != nil {
		return "", err
	}
	t := setTally{ev: ev, Classes: ev.Classes}
	for _, s := range sets {
		for _, r := range s.reads {
			s.checkPresent(r, &t)
			if slices.Contains(finals[s.key], r.Done) {
				s.checkFinalRead(r, &t)
			}
		}
	}
	if lacksFinalRead(ev.History, ev.Calls, finals) {
		return ev.Untested(errNoFinalRead), nil
	}
	ev.Result.Summary = describeFinals(finals)
	return "", nil
}

// checkFinalRead reports the elements that a final read lacks.
func (s *setHistory) checkFinalRead(r *setRead, t *setTally) {
	for _, e := range s.elements {
		if e.add.Outcome != history.Ok || r.elements[e.value] > 0 {
			continue
		}
		t.ev.ReportWrong(class.MissingElement, r.Operation, []*opcheck.Operation{e.add, r.Operation},
			"a set with "+opcheck.Short(e.value), "A final read%s did not return element %s, although %s.",
			r.KeyPhrase("of"), opcheck.Short(e.value), e.whyPresent())
	}
}

// eventualCounter checks each final read of a counter as if it were the only read. No read may
// return more than the total of all adds that had begun.
type eventualCounter struct {
	// Checker checks a counter that is read once.
	check.Checker
}

// Name implements [check.Checker].
func (eventualCounter) Name() string { return "final reads" }

// Check implements [check.Checker].
func (e eventualCounter) Check(ctx context.Context, in *check.Input) check.Result {
	res := check.Result{Property: finalReadsProperty}
	calls, err := in.History.Calls()
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	finals := finalReads(in.History, calls)
	if lacksFinalRead(in.History, calls, finals) {
		res.Reason, res.Code = errNoFinalRead.Text, errNoFinalRead.Code
		res.BlockedBy = errNoFinalRead.BlockedBy
	} else {
		res.Validity = check.Valid
		res.Summary = describeFinals(finals)
	}
	if f, found := impossibleCount(in.History, calls); found {
		res.Validity = check.Invalid
		res.Findings = []check.Finding{f}
		res.Reason, res.Code = f.Summary(), ""
		return res
	}
	for round := 0; ; round++ { // each round hides all reads except one final read of each key
		selected := map[int32]bool{}
		for _, reads := range finals {
			if round < len(reads) {
				selected[reads[round]] = true
			}
		}
		if len(selected) == 0 {
			return res
		}
		h := editOps(in.History, func(i int32, op *history.Op) {
			if isRead(op.F) && op.Type == history.Ok && !selected[i] {
				op.Type, op.Value = history.Info, nil
			}
			if bytes.HasPrefix(op.Value, []byte(`{"sum":`)) { // the sum may be as stale as a read
				op.Value = json.RawMessage("null")
			}
		})
		res.Include(e.Checker.Check(ctx, &check.Input{History: h, Promises: in.Promises}))
		if res.Validity == check.Invalid {
			return res
		}
	}
}

// impossibleCount finds a read of a counter that is above the total of the increments that had
// begun, or below the total of the decrements.
func impossibleCount(h *history.History, calls []history.Call) (f check.Finding, found bool) {
	refused := map[int32]bool{} // invocations that certainly changed nothing
	for i := range calls {
		if calls[i].Outcome == history.Fail {
			refused[calls[i].Invoke] = true
		}
	}
	type bounds struct{ least, most int64 }
	sums := map[string]*bounds{}
	for op := range h.Ops.All() {
		if !op.Process.IsClient() {
			continue
		}
		b := sums[op.Key]
		if b == nil {
			b = &bounds{}
			sums[op.Key] = b
		}
		n, err := strconv.ParseInt(string(op.Value), 10, 64)
		returnsCount := isRead(op.F) && op.Type == history.Ok && err == nil
		if returnsCount && (n < b.least || n > b.most) {
			read := &opcheck.Operation{Begin: h.Ops.At(int(invocations(calls)[op.Index]))}
			f = opcheck.FindingOf(class.ImpossibleCount, read, nil, "A read%s returned %d, although "+
				"the adds sent so far could only total between %d and %d.", read.KeyPhrase("of"), n, b.least,
				b.most)
			f.Key, f.Node, f.Time = op.Key, op.Node, op.Time
			return read.MarkWrong(f, fmt.Sprintf("%d to %d", b.least, b.most)), true
		}
		beginsChange := !isRead(op.F) && op.Type == history.Invoke
		if beginsChange && !refused[int32(op.Index)] {
			delta := counterDelta(&op)
			b.least += min(delta, 0)
			b.most += max(delta, 0)
		}
	}
	return f, false
}

// invocations returns the index of each call's invocation by the index of its completion.
func invocations(calls []history.Call) map[int64]int64 {
	byDone := make(map[int64]int64, len(calls))
	for _, c := range calls {
		byDone[int64(c.Done)] = int64(c.Invoke)
	}
	return byDone
}

// counterDelta returns the amount by which an operation changes a counter. The default amount is 1.
func counterDelta(op *history.Op) int64 {
	delta, err := strconv.ParseInt(string(op.Value), 10, 64)
	if err != nil {
		delta = 1
	}
	if op.F == "decrement" {
		return -delta
	}
	return delta
}

func isRead(f string) bool { return f == "read" || f == "get" }

// finalReads returns the completions of the final reads of each key. A final read succeeded, and
// began after all successful changes of its key had ended. If the history marks its final reads,
// only the marked reads count; otherwise only the last one does.
func finalReads(h *history.History, calls []history.Call) map[string][]int32 {
	lastChange := map[string]int64{} // the end of the last change
	for i := range calls {
		if op := h.Invocation(&calls[i]); !isRead(op.F) && calls[i].Outcome == history.Ok {
			lastChange[op.Key] = max(lastChange[op.Key], int64(calls[i].To))
		}
	}
	finals, lastStart := map[string][]int32{}, map[string]int64{}
	hasFinalMarks := marksFinalReads(h, calls)
	for i := range calls {
		c := &calls[i]
		op := h.Invocation(c)
		readsAfterChanges := isRead(op.F) && c.Outcome == history.Ok &&
			int64(c.From) >= lastChange[op.Key]
		if !readsAfterChanges {
			continue
		}
		switch {
		case hasFinalMarks:
			if isMarkedFinal(h, &op) {
				finals[op.Key] = append(finals[op.Key], c.Done)
			}
		case finals[op.Key] == nil || int64(c.From) >= lastStart[op.Key]:
			finals[op.Key] = []int32{c.Done}
			lastStart[op.Key] = int64(c.From)
		}
	}
	return finals
}

// lacksFinalRead reports whether there is no final read at all, or none of a key that a client
// changed. finals is the result of [finalReads].
func lacksFinalRead(h *history.History, calls []history.Call, finals map[string][]int32) bool {
	return len(finals) == 0 || slices.ContainsFunc(calls, func(c history.Call) bool {
		op := h.Invocation(&c)
		changed := !isRead(op.F) && c.Outcome == history.Ok && op.Process != history.Initial
		return changed && finals[op.Key] == nil
	})
}

// marksFinalReads reports whether a history says which of its reads are final.
func marksFinalReads(h *history.History, calls []history.Call) bool {
	return h.Header.FinalReads || slices.ContainsFunc(calls, func(c history.Call) bool {
		return h.Invocation(&c).Extra["final"] != nil
	})
}

// isMarkedFinal reports whether the history says that a read is final.
func isMarkedFinal(h *history.History, read *history.Op) bool {
	return h.Header.FinalReads || string(read.Extra["final"]) == "true"
}

// describeFinals counts the final reads.
func describeFinals(finals map[string][]int32) string {
	n := 0
	for _, reads := range finals {
		n += len(reads)
	}
	return fmt.Sprintf("final reads: %d, checked individually", n)
}

// editOps returns a copy of a history in which edit has changed the operations of clients.
func editOps(h *history.History, edit func(i int32, op *history.Op)) *history.History {
	out := &history.History{Header: h.Header, Complete: h.Complete}
	for op := range h.Ops.All() {
		if op.Process.IsClient() {
			edit(int32(out.Ops.Len()), &op)
		}
		out.Ops.Append(op)
	}
	return out
}
