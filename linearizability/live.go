package linearizability

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/online"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Live checks a history while it is recorded. It takes each operation as it is written, and reports
// the first one at which the history is no longer linearizable. It needs well below a microsecond
// for an operation, and memory only for operations under way. It must be used by one goroutine.
//
// A violation that it reports is real, and a [Checker] finds it in the complete history too. But
// Live can miss violations: only the Checker handles refused compare-and-sets whose found value is
// unknown, deletes, and values that are not integers written in rising order.
type Live struct {
	keys      map[string]*online.Checker
	open      map[history.Process]*liveOp // the operation that each client has under way
	pool      []*liveOp                   // finished operations, for reuse
	violation *check.Finding              // the first violation, or nil
}

// liveOp is an operation under way.
type liveOp struct {
	checker *online.Checker // the checker of its key; nil if the operation cannot be checked
	op      *online.Op
	from    time.Duration
	f       string
}

// NewLive returns a Live for a new history.
func NewLive() *Live {
	return &Live{keys: map[string]*online.Checker{}, open: map[history.Process]*liveOp{}}
}

// Append adds the next operation of the history. It returns nil until there is a violation, and
// from then on always the first violation.
func (l *Live) Append(op history.Op) *check.Finding {
	if l.violation != nil || !op.Process.IsClient() {
		return l.violation
	}
	if op.Type == history.Invoke {
		l.begin(&op)
		return nil
	}
	o := l.open[op.Process]
	if o == nil {
		return nil
	}
	delete(l.open, op.Process)
	v := o.end(&op)
	l.pool = append(l.pool, o)
	if v != nil {
		l.violation = &check.Finding{
			Class: v.Class, Key: op.Key, Node: op.Node, Time: op.Time, Ops: []int64{op.Index},
			Text: fmt.Sprintf("The result of a %s%s contradicted earlier operations.\nIt arrived at %s.",
				op.F, ofKey(op.Key), formatSeconds(op.Time)),
		}
	}
	return l.violation
}

func (l *Live) begin(op *history.Op) {
	c := l.keys[op.Key]
	if c == nil {
		c = online.New()
		l.keys[op.Key] = c
	}
	var o *liveOp
	if n := len(l.pool); n > 0 {
		o, l.pool = l.pool[n-1], l.pool[:n-1]
	} else {
		o = &liveOp{}
	}
	*o = liveOp{checker: c, from: op.Time, f: op.F}
	l.open[op.Process] = o
	kind, a, b := register.Read, online.Absent, online.Absent
	ok := true
	switch op.F {
	case "read", "get":
	case "write", "put":
		kind = register.Write
		b, ok = liveValue(op.Value)
	case "cas":
		kind = register.CAS
		var pair [2]json.RawMessage
		ok = json.Unmarshal(op.Value, &pair) == nil
		var okA, okB bool
		a, okA = liveValue(pair[0])
		b, okB = liveValue(pair[1])
		ok = ok && okA && okB
	default:
		ok = false
	}
	if !ok || kind != register.Read && b == online.Absent {
		c.GiveUp("an operation cannot be checked while the run goes on")
		o.checker = nil
		return
	}
	o.op = c.Begin(kind, a, b, int64(op.Time), op.Index)
}

// end completes o with the outcome in op.
func (o *liveOp) end(op *history.Op) *online.Violation {
	if o.checker == nil {
		return nil
	}
	from := int64(o.from)
	if op.Start > o.from && op.Start <= op.Time {
		from = int64(op.Start)
	}
	switch {
	case op.Time < o.from:
		o.checker.GiveUp("an operation ended before it began")
		return nil
	case op.Type == history.Info:
		return o.checker.Info(o.op, from)
	case op.Type == history.Fail:
		return o.checker.Fail(o.op)
	case o.f == "read" || o.f == "get":
		v, ok := liveValue(op.Value)
		if !ok {
			o.checker.GiveUp("a value is not an integer")
		}
		return o.checker.Ok(o.op, v, from, int64(op.Time))
	case o.f == "cas":
		return o.endCAS(op, from)
	}
	return o.checker.Ok(o.op, 0, from, int64(op.Time))
}

func (o *liveOp) endCAS(op *history.Op, from int64) *online.Violation {
	var res struct {
		Swapped bool            `json:"swapped"`
		Found   json.RawMessage `json:"found"`
	}
	if json.Unmarshal(op.Value, &res) != nil {
		o.checker.GiveUp("an answer cannot be parsed")
	}
	if res.Swapped {
		return o.checker.Ok(o.op, 0, from, int64(op.Time))
	}
	found, ok := online.Absent, res.Found != nil
	if ok {
		if found, ok = liveValue(res.Found); !ok {
			o.checker.GiveUp("a value is not an integer")
		}
	}
	return o.checker.Refused(o.op, ok, found, from, int64(op.Time))
}

// liveValue returns the number of a value: 0 for absent, and n+1 for an integer n.
func liveValue(raw json.RawMessage) (online.Value, bool) {
	if string(raw) == "null" {
		return online.Absent, true
	}
	n, ok := parseInteger(raw)
	return online.Value(n + 1), ok
}
