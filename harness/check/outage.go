package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// The checkers of availability and recovery share one rule: an operation that clients keep retrying
// succeeds within a time derived from the store's pace. The rule applies to everything that worked
// before the first fault, whenever Raft guarantees progress. The checkers choose the operations and
// the periods.

// gap is a time without a success.
type gap = timeline.Stretch

// attempt is an operation of a client, reduced to its interval and its outcome, since there may be
// millions.
type attempt struct {
	gap
	call      int32 // its index in the calls of the history
	succeeded bool  // it succeeded
	declined  bool  // see [timeline.Declined]
}

// clientAttempts returns the operations that show whether the cluster serves clients, sorted by
// their start.
func clientAttempts(in *Input, calls []history.Call) (all []attempt) {
	h := in.History
	declined := timeline.Declined(h, calls)
	for i := range calls {
		c := &calls[i]
		if c.Done < 0 || timeline.OwnTrouble(h, c) { // its duration is not known
			continue
		}
		t := attempt{gap: gap{From: c.From, To: h.Ended(c)}, call: int32(i),
			succeeded: c.Outcome == history.Ok, declined: declined(c)}
		if t.succeeded && h.Invocation(c).F == timeline.Watch {
			t.To = t.From // the client listened, and did not wait for service
		}
		all = append(all, t)
	}
	slices.SortStableFunc(all, func(a, b attempt) int { return cmp.Compare(a.From, b.From) })
	return all
}

// outage is a time in which clients kept trying without success.
type outage struct {
	gap
	waited time.Duration // how long a node waited for a CPU during the outage
	disk   bool          // the node also waited for raftcheck's disk
	doubt  string        // why the requests do not prove the outage, as the end of a sentence
}

// explained reports whether the store may have kept the limit if it had been asked properly, on an
// idle machine.
func (o *outage) explained(limit time.Duration) bool {
	return o.doubt != "" || o.Length()-o.waited <= limit
}

// worse reports whether o is stronger evidence than other: only other is explained, or else o is
// longer.
func (o *outage) worse(other *outage, limit time.Duration) bool {
	if explained := o.explained(limit); explained != other.explained(limit) {
		return !explained
	}
	return o.Length() > other.Length()
}

// explanation says why an outage that exceeds the limit is explained.
func (o *outage) explanation() string {
	if o.doubt != "" {
		return o.doubt
	}
	if o.disk {
		return fmt.Sprintf(busyDisk, o.waited.Seconds())
	}
	return fmt.Sprintf(busyMachine, o.waited.Seconds())
}

// longestOutage returns the longest outage within the stretches, preferably an outage that is not
// explained. limit is the longest allowed outage; 0 if that is not known. filter may be nil.
func longestOutage(
	in *Input, tries []attempt, stretches []timeline.Stretch, limit time.Duration, filter outageFilter,
) outage {
	worst := longestWithoutSuccess(in, tries, func(t *attempt) bool { return t.succeeded }, stretches,
		limit, filter)
	declined := 0
	for i := range tries {
		if t := &tries[i]; t.declined && worst.From <= t.From && t.To <= worst.To {
			declined++
		}
	}
	if limit == 0 || worst.Length() <= limit || declined == 0 || declined >= timeline.ManyDeclined {
		return worst
	}
	served := func(t *attempt) bool { return t.succeeded || t.declined }
	return longestWithoutSuccess(in, tries, served, stretches, limit, filter)
}

// longestWithoutSuccess returns the longest time without a success.
func longestWithoutSuccess(
	in *Input, tries []attempt, ok func(*attempt) bool, stretches []timeline.Stretch,
	limit time.Duration, filter outageFilter,
) (worst outage) {
	of := func(t *attempt) (gap, bool) { return t.gap, ok(t) }
	for _, g := range timeline.Outages(tries, of, stretches, longestPause(limit)) {
		o := outage{gap: g}
		if limit > 0 && o.Length() > limit {
			if o.doubt = in.timeoutDoubt(); o.doubt == "" && filter != nil {
				filter(in, &o, tries, limit)
			}
			o.waited = in.timeline().WaitedMost(o.From, o.To)
			o.disk = in.timeline().WaitedForDisk(o.From, o.To)
		}
		if o.worse(&worst, limit) {
			worst = o
		}
	}
	return worst
}

// longestPause returns the longest time between two requests in which clients still count as
// trying.
func longestPause(limit time.Duration) time.Duration {
	if limit == 0 {
		return history.Never
	}
	return limit / 4
}

// busyMachine ends a sentence about a store that was too slow.
const busyMachine = "but for %.3f s of them a node or its clients had no processor, since the " +
	"machine was busy"

// busyDisk is busyMachine for a run in which raftcheck's own disk was slow, too.
const busyDisk = "but for %.3f s of them a node waited for a processor or for the file system " +
	"with which raftcheck injects disk faults"
