package importer

import (
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Models need some operations in another form than the file has: a drain becomes dequeues, a write
// that names a version becomes a cas, a read that is not checked loses its answer, and an operation
// whose times were rounded becomes longer. This file keeps the recorded form for reports.

// saveOriginal keeps a copy of c for reports. Call it before rewriting c for a model.
func (c *call) saveOriginal() {
	if c.recorded == nil {
		c.recorded = new(*c)
	}
}

// recordedOp is the recorded form of an operation of the history.
type recordedOp struct {
	// index is the position of the operation in the history. If the record was split into several
	// operations, all of them have the position of the first.
	index int
	f     string
	kind  history.Type
	value json.RawMessage
	shift time.Duration // from the time in the history to the recorded time
}

// keepRecorded saves the original form of the operations that the event ev has just added to the
// history, if they differ from the file. first is the position of the first added operation, and op
// is the operation before it was split.
func (e *emitter) keepRecorded(ev *event, op history.Op, first int) {
	c := ev.call
	shift := c.startMargin
	if ev.isEnd {
		shift = -c.endMargin
	}
	// With [Options.Refused], a failed cas has become a successful cas that did not swap.
	failureWasRewritten := ev.isEnd && c.outcome == failed && op.Type != history.Fail
	switch {
	case c.recorded != nil:
		op.F, op.Value = c.recorded.f, orNull(c.recorded.arg)
		if ev.isEnd {
			e.setCompletion(c.recorded, &op)
		}
	case failureWasRewritten:
		op.Type, op.Value = history.Fail, nil
	case shift == 0 && c.f != "drain": // the history has the operation as it was recorded
		return
	}
	if e.out.recorded == nil {
		e.out.recorded = map[int]recordedOp{}
	}
	for i := first; i < e.out.History.Ops.Len(); i++ {
		e.out.recorded[i] = recordedOp{index: first, f: op.F, kind: op.Type, value: op.Value,
			shift: shift}
	}
}

// Recorded returns the history with its operations as they were recorded. It is for reports, not
// for checkers. position maps an index in r.History to the index of the recorded operation.
func (r *Reading) Recorded() (h *history.History, position func(int64) int64, err error) {
	insertedCount := r.insertedOps() // the positions in r.recorded do not count these
	position = func(index int64) int64 {
		if op, ok := r.recorded[int(index)-insertedCount]; ok {
			return int64(op.index + insertedCount)
		}
		return index
	}
	if len(r.recorded) == 0 {
		return r.History, position, nil
	}
	h = &history.History{Header: r.History.Header, Complete: r.History.Complete}
	startTimes := map[history.Process]time.Duration{}
	for op := range r.History.Ops.All() {
		if original, ok := r.recorded[int(op.Index)-insertedCount]; ok {
			op.F, op.Type, op.Value = original.f, original.kind, original.value
			op.Time += original.shift
		}
		if op.Type == history.Invoke {
			startTimes[op.Process] = op.Time
		}
		// Equal times were moved apart by nanoseconds, so a shifted end could precede its start.
		op.Time = max(op.Time, startTimes[op.Process])
		h.Ops.Append(op)
	}
	// Of the operations into which a record was split, keep only the first.
	h, err = h.Part(func(begin *history.Op) bool { return position(begin.Index) == begin.Index })
	return h, position, err
}
