package stale

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// session is what a client has seen through one connection.
type session struct {
	number         int                     // positive, and unique in the history
	requestedNode  string                  // the node that the client sent its requests to
	servingNode    string                  // the node that served it
	lastInvocation time.Duration           // the beginning of its latest operation
	newest         sighting                // of the changes that the client saw, the last to begin
	byKey          map[string]sighting     // the change of each key that it saw last
	shown          map[string]*shownValues // by register
}

// shownValues is the sequence of values of a register that a session saw.
type shownValues struct {
	last    *opcheck.Operation
	value   string                          // the value that last showed
	changes map[string][]*opcheck.Operation // by value, the operations that showed a change to it
}

// sighting is a change, and the operation by which a session learned of it.
type sighting struct {
	change  *change
	witness *opcheck.Operation
}

// sessionTracker tracks the current session of each client.
type sessionTracker struct {
	exits     map[string][]time.Duration // by node, the times at which its process exited
	byProcess map[history.Process]*session
}

func newSessionTracker(h *history.History) sessionTracker {
	return sessionTracker{exits: exitsOf(h), byProcess: map[history.Process]*session{}}
}

// Sessions returns a positive number for each transaction that is in a session, by the index of its
// invocation. In a history of another tool, a session is a process, as in Elle. The clients of a
// run carry nothing over to their next connection, so there a session is a connection. If the store
// may not be to blame for the order within these sessions, doubt says why.
func Sessions(ev *opcheck.Evaluation) (numbers map[int32]int, doubt *reason.Error) {
	h, numbers := ev.History, map[int32]int{}
	if ev.Promises.Attached.IsBalanced() {
		doubt = errSessionBehindBalancer
	}
	if ev.IsImported() {
		for _, c := range ev.Calls {
			if p := h.Invocation(&c).Process; p != history.Initial {
				numbers[c.Invoke] = int(p) + 1
			}
		}
		return numbers, doubt
	}
	// If h is a part of a history, the operations of other parts also end sessions.
	whole := &history.History{Header: h.Header, Ops: h.Ops, Complete: h.Complete}
	calls, _ := whole.Calls() // empty if the history is malformed; checkers say why
	tracker := newSessionTracker(h)
	for _, c := range calls {
		op := h.Invocation(&c)
		s := tracker.sessionOf(&opcheck.Operation{Call: c, Begin: h.Served(&c)}, op.Node)
		// A read of a single key is not sent as a transaction, so it follows the promise about reads.
		isPlainRead := op.Key != "" && op.F != "append"
		if c.Outcome == history.Ok && (!isPlainRead || sut.Reads(ev.Promises.Reads) != sut.Eventual) {
			numbers[c.Invoke] = s.number
		}
	}
	return numbers, doubt
}

func exitsOf(h *history.History) map[string][]time.Duration {
	exits := map[string][]time.Duration{}
	for op := range h.Ops.Others() {
		if op.Process == history.Observer && op.F == "exit" {
			exits[op.Node] = append(exits[op.Node], op.Time)
		}
	}
	return exits
}

// exitTimeTolerance is how far the recorded time of an exit may be from the true time.
const exitTimeTolerance = time.Second

// sessionOf returns the session of the next operation of a client. A session ends when the client
// may have got another connection: it asks another node, another node serves it, an operation
// fails, or the node exits.
func (t sessionTracker) sessionOf(op *opcheck.Operation, requestedNode string) *session {
	s, node := t.byProcess[op.Begin.Process], op.Begin.Node
	if s == nil || s.requestedNode != requestedNode || s.servingNode != node ||
		op.Outcome != history.Ok ||
		slices.ContainsFunc(t.exits[node], func(at time.Duration) bool {
			return s.lastInvocation-exitTimeTolerance <= at && at <= op.To+exitTimeTolerance
		}) {
		s = &session{number: int(op.Invoke) + 1, requestedNode: requestedNode, servingNode: node,
			byKey: map[string]sighting{}, shown: map[string]*shownValues{}}
		t.byProcess[op.Begin.Process] = s
	}
	s.lastInvocation = op.From
	return s
}

// recordSighting records that the session learned of the change c through the operation witness. It
// does nothing if c is nil.
func (s *session) recordSighting(c *change, witness *opcheck.Operation) {
	if c == nil {
		return
	}
	if s.newest.change == nil || c.From > s.newest.change.From {
		s.newest = sighting{c, witness}
	}
	s.byKey[c.Begin.Key] = sighting{c, witness}
}

// check reports a read that returns an older state than the session has seen. Writes are
// linearizable, so a state with a change has every change that ended before that change began.
// missed is the result of [object.oldestMissed]. ok is false after a report.
func (s *session) check(
	ev *opcheck.Evaluation, read *opcheck.Operation, v view, missed *change,
) (ok bool) {
	seen := s.byKey[read.Begin.Key]
	switch {
	case seen.change != nil && v.excludes(seen.change):
		missed = seen.change
	case missed != nil && s.newest.change != nil && missed.To < s.newest.change.From:
		seen = s.newest
	default:
		return true
	}
	known := "that change"
	if missed != seen.change {
		known = "the later " + describe(seen.change)
	}
	ev.ReportWrong(class.NonMonotonicRead, read,
		slices.Compact([]*opcheck.Operation{missed, seen.change, seen.witness, read}),
		"a result that reflects the "+describe(missed),
		"A read%s returned %s and missed the %s, although the same client had already seen %s.\n"+
			"The client had kept the same connection, so its reads must not go back.",
		read.KeyPhrase("of"), resultOf(read),
		describe(missed), known)
	return false
}

// checkReturn reports a read of a register that returns to a value once more than that value was
// written. Each write takes effect at most once, even if it got no response.
func (s *session) checkReturn(ev *opcheck.Evaluation, read *opcheck.Operation, o *object) {
	key, value := read.Begin.Key, cmp.Or(string(read.Response), absent)
	shown := s.shown[key]
	if shown == nil {
		shown = &shownValues{value: absent, changes: map[string][]*opcheck.Operation{}}
		s.shown[key] = shown
	}
	if value != shown.value {
		shown.changes[value] = append(shown.changes[value], read)
		if writes := len(begunBy(o.writers[value], read)); len(shown.changes[value]) == writes+1 {
			ev.ReportWrong(class.NonMonotonicRead, read,
				append(slices.Clone(shown.changes[value]), shown.last), "a newer result",
				"A read%s returned %s, although the same client had already seen a newer result.\n"+
					"The client saw the key change to that %s, but at most %s can have caused it.",
				read.KeyPhrase("of"), resultOf(read), phrase.Count(writes+1, "time"),
				phrase.Count(writes, "request"))
		}
	}
	shown.last, shown.value = read, value
}

// describe returns words such as "write of 5 to k1".
func describe(c *change) string {
	value := opcheck.Short(c.Begin.Value)
	switch {
	case c.Begin.Process == history.Initial:
		return "initial value " + value + c.KeyPhrase("of")
	case c.Begin.F == "cas":
		return "compare-and-set " + value + c.KeyPhrase("on")
	case value == "", value == absent:
		return c.Begin.F + c.KeyPhrase("on")
	}
	return c.Begin.F + " of " + value + c.KeyPhrase("to")
}

// resultOf returns what a read returned, for use in a sentence.
func resultOf(read *opcheck.Operation) string {
	if len(read.Response) == 0 || string(read.Response) == absent {
		return "no value"
	}
	return opcheck.Short(read.Response)
}
