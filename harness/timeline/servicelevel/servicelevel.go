// Package servicelevel measures how a store served its clients: the gaps between successes, the
// success rate and the latency, for any selection of requests. It knows nothing about faults;
// package outage decides which gaps they exempt. Checkers and reports use it on a history, and the
// harness on a run in progress.
package servicelevel

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// Request is an operation of a client. It is small, since there may be millions.
type Request struct {
	timeline.Interval
	*attributes
	// Call is the index of the request in the calls of its history.
	Call int32
	size int32 // of its value, in bytes
}

// attributes are the fields that many requests share.
type attributes struct {
	F, Node, Key  string
	Access        Access
	Succeeded     bool
	unconditional bool
	// rejection is the error of a request that certainly failed or lost a conflict; otherwise nil.
	rejection *errorKind
}

// errorKind stands for a group of similar errors; see [Converter.kindOf].
type errorKind struct {
	// seenOnUnconditional is true if an unconditional request got this error; see [IsUnconditional].
	seenOnUnconditional bool
	// seenOnPlain is true if a plain request got this error: a "write", or a "read" without an
	// argument.
	seenOnPlain bool
	conflict    bool // see [Request.LostConflict]; the other fields stay false
}

// Access says whether a request reads or writes. It is empty for a watch, which may succeed on a
// node that is cut off.
type Access string

// The kinds of access.
const (
	Reads  Access = "reads"
	Writes Access = "writes"
)

// ManyDeclined is the number of declined requests in a row that rules out chance: if the store
// worked, some client would have got the lock or changed the value.
const ManyDeclined = 50

// Declined reports whether the store may have processed the request and rejected it on its merits,
// for example because a lock is held. An unavailable node also fails requests, but it fails
// unconditional requests with the same error. So a request counts as declined if it lost a
// conflict, or if no unconditional request got its error.
func (r Request) Declined() bool {
	return r.LostConflict() ||
		r.rejection != nil && !r.unconditional && !r.rejection.seenOnUnconditional
}

// Served reports whether the request succeeded, lost a conflict, or failed with an error that no
// plain read or write gets. It is used for success rates, and accepts more failures than
// [Request.Declined]. For example, any share of appends may fail because their list has changed,
// and a read may ask for a version that no longer exists.
func (r Request) Served() bool {
	return r.Succeeded || r.rejection != nil && !r.rejection.seenOnPlain
}

// IsUnconditional reports whether a function can always be carried out, whatever the store holds.
func IsUnconditional(f string) bool {
	return (&history.Op{F: f}).OnlyReads() ||
		slices.Contains([]string{"write", "append", "add", "add-once", "enqueue"}, f)
}

// Converter turns the operations of one run into requests. The zero value is ready for use.
type Converter struct {
	shared   map[attributes]*attributes
	errors   map[string]*errorKind
	conflict *errorKind
}

// Request returns the request that began at the time began, and that done completed.
func (c *Converter) Request(done *history.Op, began time.Duration) Request {
	if c.shared == nil {
		c.shared, c.errors = map[attributes]*attributes{}, map[string]*errorKind{}
		c.conflict = &errorKind{conflict: true}
	}
	r := Request{Interval: timeline.Interval{From: began, To: done.Time}, size: int32(len(done.Value))}
	own, isOwn := api.ResultOf(done)
	r.size += int32(own.Size) // the value lacks a large body
	a := attributes{F: done.F, Node: done.Node, Key: done.Key, Succeeded: done.Type == history.Ok,
		unconditional: IsUnconditional(done.F)}
	switch {
	case !done.OnlyReads():
		a.Access = Writes
	case done.F != timeline.Watch:
		a.Access = Reads
	case a.Succeeded:
		r.To = r.From // the client listened, and did not wait for service
	}
	if isConflict(done) {
		a.rejection = c.conflict
	} else if !a.Succeeded {
		kind := c.kindOf(done.Error)
		// Histories of other tools may lack error texts. An empty text does not count, since it would
		// make all failures look alike.
		kind.seenOnUnconditional = kind.seenOnUnconditional || a.unconditional && done.Error != ""
		isPlain := done.F == "write" || done.F == "read" && done.Value == nil ||
			isOwn && len(own.Args) == 0
		kind.seenOnPlain = kind.seenOnPlain || isPlain
		if done.Type == history.Fail {
			a.rejection = kind
		}
	}
	r.attributes = c.shared[a]
	if r.attributes == nil {
		r.attributes = new(a)
		c.shared[a] = r.attributes
	}
	return r
}

// kindOf returns the kind of an error, which is its innermost part without numbers: "connection
// refused" of "dial tcp 10.0.0.1:7000: connect: connection refused".
func (c *Converter) kindOf(text string) *errorKind {
	dropDigit := func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}
	innermost := text[strings.LastIndex(text, ": ")+1:]
	text = strings.TrimSpace(strings.Map(dropDigit, innermost))
	if c.errors[text] == nil {
		c.errors[text] = &errorKind{}
	}
	return c.errors[text]
}

// Requests is a list of requests, sorted by their start.
type Requests []Request

// Of returns the requests of a history, or nothing if the history is malformed. A request without a
// completion lasts until the end of the history. Of omits the writes of the initial state, and
// those of an [api.Step].
func Of(h *history.History) Requests {
	calls, _ := h.Calls() // checkers report the error
	all := make(Requests, 0, len(calls))
	var converter Converter
	for i := range calls {
		c := &calls[i]
		op := h.Invocation(c)
		if op.Process == history.Initial || api.IsStep(&op) {
			continue
		}
		op.Type, op.Time = c.Outcome, h.Ops.End()
		if c.Done >= 0 {
			done := h.Completion(c)
			op.Time, op.Value, op.Error = h.Ended(c), done.Value, done.Error
		}
		r := converter.Request(&op, c.From)
		r.Call = int32(i)
		all = append(all, r)
	}
	slices.SortStableFunc(all, func(a, b Request) int { return cmp.Compare(a.From, b.From) })
	return all
}

// Where returns the requests for which keep returns true.
func (rs Requests) Where(keep func(Request) bool) (kept Requests) {
	for _, r := range rs {
		if keep(r) {
			kept = append(kept, r)
		}
	}
	return kept
}

// StartedIn returns the requests that began during an interval. It does not copy them.
func (rs Requests) StartedIn(in timeline.Interval) Requests {
	byStart := func(r Request, t time.Duration) int { return cmp.Compare(r.From, t) }
	first, _ := slices.BinarySearchFunc(rs, in.From, byStart)
	n, _ := slices.BinarySearchFunc(rs[first:], in.To, byStart)
	return rs[first : first+n]
}

// PendingIn returns the requests that were pending at some time of an interval.
func (rs Requests) PendingIn(in timeline.Interval) Requests {
	return rs.Where(func(r Request) bool { return r.From < in.To && in.From <= r.To })
}

// Span returns the time from the first start to the last end.
func (rs Requests) Span() (span timeline.Interval) {
	for _, r := range rs {
		span = timeline.Interval{From: rs[0].From, To: max(span.To, r.To)}
	}
	return span
}

// FirstSuccess returns when the first request succeeded, or [history.Never].
func (rs Requests) FirstSuccess() time.Duration {
	first := history.Never
	for _, r := range rs {
		if r.Succeeded {
			first = min(first, r.To)
		}
	}
	return first
}
