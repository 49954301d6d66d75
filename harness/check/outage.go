package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// One rule decides whether a store works: an operation that clients keep retrying succeeds within a
// time derived from the store's pace. The rule applies to everything that worked before the first
// fault, whenever Raft guarantees progress. The checkers choose the operations and the periods.

// gap is a time without a success.
type gap = timeline.Stretch

// try is an operation of a client. There may be millions.
type try struct {
	gap
	call     int32 // its position
	done     bool  // it succeeded
	declined bool  // see [timeline.Declined]
}

// tries returns the operations that show whether the cluster serves, by their beginning.
func tries(in *Input, calls []history.Call) (all []try) {
	h := in.History
	declined := timeline.Declined(h, calls)
	for i := range calls {
		c := &calls[i]
		if c.Done < 0 || timeline.OwnTrouble(h, c) { // its duration is not known
			continue
		}
		all = append(all, try{gap: gap{From: c.From, To: h.Ended(c)}, call: int32(i),
			done: c.Outcome == history.Ok, declined: declined(c)})
	}
	slices.SortStableFunc(all, func(a, b try) int { return cmp.Compare(a.From, b.From) })
	return all
}

// outage is a time in which clients kept trying without success.
type outage struct {
	gap
	lacked time.Duration // how long a node waited for a processor in it
	disk   bool          // or for raftcheck's disk
}

// explained reports whether it may have been within the limit on an idle machine.
func (o *outage) explained(limit time.Duration) bool { return o.Length()-o.lacked <= limit }

// worse reports whether o is stronger evidence than other: a busy machine does not explain it, or
// it is longer.
func (o *outage) worse(other *outage, limit time.Duration) bool {
	if explained := o.explained(limit); explained != other.explained(limit) {
		return !explained
	}
	return o.Length() > other.Length()
}

// busy describes how long the nodes waited for a processor or for raftcheck's disk.
func (o *outage) busy() string {
	if o.disk {
		return fmt.Sprintf(busyDisk, o.lacked.Seconds())
	}
	return fmt.Sprintf(busyMachine, o.lacked.Seconds())
}

// manyDeclined is the number of declined operations in a row that rules out chance: if the store
// worked, some client would have got the lock or changed the value.
const manyDeclined = 50

// longestOutage returns the longest outage within the stretches, preferably one that a busy machine
// does not explain. Limit is the longest allowed outage; 0 if that is not known.
func longestOutage(
	in *Input, tries []try, stretches []timeline.Stretch, limit time.Duration,
) outage {
	worst := longestWithout(in, tries, func(t *try) bool { return t.done }, stretches, limit)
	declined := 0
	for i := range tries {
		if t := &tries[i]; t.declined && worst.From <= t.From && t.To <= worst.To {
			declined++
		}
	}
	if limit == 0 || worst.Length() <= limit || declined == 0 || declined >= manyDeclined {
		return worst
	}
	served := func(t *try) bool { return t.done || t.declined }
	return longestWithout(in, tries, served, stretches, limit)
}

// longestWithout returns the longest time without a success.
func longestWithout(
	in *Input, tries []try, ok func(*try) bool, stretches []timeline.Stretch, limit time.Duration,
) (worst outage) {
	pause := limit / 4
	if limit == 0 {
		pause = history.Never
	}
	of := func(t *try) (gap, bool) { return t.gap, ok(t) }
	for _, g := range timeline.Outages(tries, of, stretches, pause) {
		o := outage{gap: g}
		if limit > 0 && o.Length() > limit {
			o.lacked = in.timeline().WaitedMost(o.From, o.To)
			o.disk = in.timeline().WaitedForDisk(o.From, o.To)
		}
		if o.worse(&worst, limit) {
			worst = o
		}
	}
	return worst
}

// busyMachine ends a sentence about a store that was too slow.
const busyMachine = "but for %.3f s of them a node or its clients had no processor, since the " +
	"machine was busy"

// busyDisk is busyMachine for a run in which raftcheck's own disk was slow, too.
const busyDisk = "but for %.3f s of them a node waited for a processor or for the file system " +
	"with which raftcheck injects disk faults"
