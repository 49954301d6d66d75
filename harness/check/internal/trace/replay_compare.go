package trace

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Replay executes the log that the nodes applied on a model of the store. The model must give each
// client's response, at a position in the log that respects real time. Apart from sorting, this
// takes linear time. An error means that the result is unknown.
func (set *Set) Replay(h *history.History, effects Effects) (Result, error) {
	if len(set.applied.entries) == 0 {
		return Result{NotObservable: "the nodes do not print the entries that they apply"}, nil
	}
	log, err := execute(&set.applied)
	switch {
	case errors.Is(err, errModelLimit):
		return Result{}, err
	case err != nil:
		//nolint:nilerr // the traces show too little
		return Result{NotObservable: "the log cannot be replayed", Details: ": " + err.Error()}, nil
	}
	calls, err := h.Calls()
	if err != nil {
		return Result{}, err
	}
	c := newComparison(log, h, calls, effects)
	c.checkCalls()
	res := Result{Findings: c.findings, Summary: fmt.Sprintf("%s against %s",
		phrase.Count(c.checked, "operation"), phrase.Count(len(set.applied.entries), "applied entry"))}
	if len(res.Findings) == 0 && (c.skipped > 0 || c.checked == 0) {
		res.NotObservable = "the history has no operations to compare with the log"
		if c.skipped > 0 {
			res.NotObservable = "this check does not support every type of operation"
			res.Details = ", so " + phrase.Count(c.skipped, "operation") +
				" could not be compared with the log"
		}
	}
	return res, nil
}

// comparison compares a history with the log.
type comparison struct {
	*replay
	h       *history.History
	calls   []history.Call
	effects Effects

	// lastLoggedStart is the latest start time of any operation whose change is in the log. If the
	// run was cut short, the trace may lack operations after that time.
	lastLoggedStart time.Duration
	// unloggedChange is the set of keys with a change that may have happened but is not in the log.
	// maybeRemoved is the set of keys that such a change, or a deletion, may have emptied.
	unloggedChange, maybeRemoved map[string]bool
	// counted holds, by key, the outcomes of the operations with [Counted] changes.
	counted map[string]*outcomeCounts

	// floor is the highest log index observed by any operation that ended before the current
	// operation began. Real-time order forbids placing the current operation before it.
	floor     uint64
	floorCall history.Call // the operation that observed floor
	keys      []string     // all keys in the log, in order

	// checked and skipped count the operations whose effects are known and unknown, respectively.
	checked, skipped int
	findings         findings
}

// newComparison returns a comparison that has counted the operations that made each change.
func newComparison(
	log *replay, h *history.History, calls []history.Call, effects Effects,
) *comparison {
	c := &comparison{
		replay: log, h: h, calls: calls, effects: effects, keys: slices.Sorted(maps.Keys(log.current)),
		unloggedChange: map[string]bool{}, maybeRemoved: map[string]bool{},
		counted: map[string]*outcomeCounts{},
	}
	for _, call := range calls {
		all, known := c.effectsOf(call)
		if !known {
			c.skipped++
			continue
		}
		c.checked++
		for i := range all {
			for _, change := range all[i].Made {
				c.countChange(call, change, all[i].Outcome)
			}
		}
	}
	return c
}

// countChange records that an operation made a change, with this outcome.
func (c *comparison) countChange(call history.Call, change Change, outcome history.Type) {
	if change.How == Removed {
		c.maybeRemoved[change.Key] = c.maybeRemoved[change.Key] || outcome != history.Fail
		return
	}
	if change.How == Counted {
		if c.counted[change.Key] == nil {
			c.counted[change.Key] = &outcomeCounts{}
		}
		c.counted[change.Key].add(outcome)
	}
	if s, times := c.findChange(change); times > 0 {
		s.add(outcome)
		c.lastLoggedStart = max(c.lastLoggedStart, call.From)
	} else if outcome != history.Fail {
		c.unloggedChange[change.Key] = true
		isDequeue := change.How == Took
		c.maybeRemoved[change.Key] = c.maybeRemoved[change.Key] || isDequeue
	}
}

func (c *outcomeCounts) add(outcome history.Type) {
	switch outcome {
	case history.Ok:
		c.succeeded++
	case history.Fail:
		c.failed++
	default:
		c.unknown++
	}
}

// effectsOf returns the effects of a call.
func (c *comparison) effectsOf(call history.Call) ([]Effect, bool) {
	begin, end := c.h.Invocation(&call), c.h.Completion(&call)
	if call.Done < 0 {
		return c.effects(&begin, nil, call.Outcome)
	}
	return c.effects(&begin, &end, call.Outcome)
}

// checkCalls processes the operations in order of their start. It places each at the earliest log
// index that explains its response and is not below c.floor. The earliest index leaves the most
// choice for later operations, so if this greedy search fails, no valid placement exists.
func (c *comparison) checkCalls() {
	byStart, byEnd := slices.Clone(c.calls), slices.Clone(c.calls)
	slices.SortStableFunc(byStart, func(a, b history.Call) int { return cmp.Compare(a.From, b.From) })
	slices.SortStableFunc(byEnd, func(a, b history.Call) int { return cmp.Compare(a.To, b.To) })
	placedAt := map[int32]uint64{} // by invocation, the position of a successful operation
	for _, call := range byStart {
		for ; byEnd[0].To < call.From; byEnd = byEnd[1:] {
			if index := placedAt[byEnd[0].Invoke]; index > c.floor {
				c.floor, c.floorCall = index, byEnd[0]
			}
			delete(placedAt, byEnd[0].Invoke)
		}
		all, _ := c.effectsOf(call)
		index, known := c.floor, true
		for i := 0; i < len(all) && known; i++ {
			index, known = c.placeEffect(call, &all[i], index)
		}
		if call.Outcome == history.Ok && index > c.floor {
			placedAt[call.Invoke] = index
		}
		if len(c.findings) >= limit.TraceFindings.Value() {
			return
		}
	}
	c.checkCounts()
}

// placeEffect returns the log index at which an effect happened, which must be at least minIndex.
// It returns false if no index fits or the index is not known; then the later effects of the
// operation cannot be checked.
func (c *comparison) placeEffect(
	call history.Call, effect *Effect, minIndex uint64,
) (uint64, bool) {
	switch {
	case len(effect.Made) > 0:
		return c.checkChanges(call, effect, minIndex)
	case effect.All != "": // All is the key prefix of a range read
		return c.checkRangeRead(call, effect, minIndex)
	}
	return c.checkRead(call, effect, minIndex)
}

// checkChanges implements [comparison.placeEffect] for an effect with changes. It compares how
// often the log made the first change with how often clients requested it.
func (c *comparison) checkChanges(
	call history.Call, effect *Effect, minIndex uint64,
) (uint64, bool) {
	change := effect.Made[0]
	if change.How == Removed {
		return minIndex, true
	}
	s, times := c.findChange(change)
	acked := effect.Outcome == history.Ok
	switch {
	case times == 0:
		if acked && call.To < c.lastLoggedStart {
			f := c.addFinding(class.AcknowledgedButNotInLog, call,
				"The store acknowledged %v, but no applied log entry made that change.", change)
			f.Expected = "an error, since the write was not applied"
		}
		return minIndex, !acked
	case effect.Outcome == history.Fail:
		if times > s.succeeded+s.unknown {
			f := c.addFinding(class.FailedButInLog, call,
				"The store reported that %v had failed, but applied it at log index %d.", change, s.from)
			f.Expected = "success, or an unknown outcome"
		}
		return minIndex, true
	case times > s.succeeded+s.unknown && s.failed == 0:
		c.addFinding(class.ExecutedTwice, call,
			"Clients requested %v %s, but the store applied it %s.\n"+
				"It was first applied at log index %d.",
			change, howOften(s.succeeded+s.unknown), howOften(times), s.from)
		return minIndex, false
	case acked && s.succeeded > times:
		c.addFinding(class.AnsweredTwice, call,
			"The store acknowledged %d separate requests for %v, but applied that change only %s.\n"+
				"It was first applied at index %d.", s.succeeded, change, howOften(times), s.from)
		return minIndex, false
	case s.succeeded+s.unknown > 1 || times > 1: // the entries cannot be matched to the operations
		return minIndex, !acked
	case s.from <= minIndex:
		c.addFinding(class.AgainstRealTime, call,
			"The store put %v at log index %d, although index %d had already been applied before the "+
				"request was sent.\n"+
				"%s", change, s.from, minIndex, c.describeWitness(minIndex))
		return minIndex, false
	case !acked:
		return minIndex, true
	}
	c.checkAtomicity(call, effect, s.from)
	return s.from, true
}

// checkAtomicity checks that the entry at index, which made the first change of an effect, also
// explains the effect's other changes and its reads.
func (c *comparison) checkAtomicity(call history.Call, effect *Effect, index uint64) {
	for _, change := range effect.Made[1:] {
		if s, _ := c.findChange(change); s.from != index {
			c.addFinding(class.DoneInPart, call,
				"A transaction was applied only in part: log index %d shows %v, but not %v.",
				index, effect.Made[0], change)
			return
		}
	}
	for _, t := range effect.Saw {
		if s, known := c.findState(t, index-1); !known || s.from >= index || s.replacedBy(index-1) {
			want := c.valueAt(t.Key, index-1)
			f := c.addFinding(class.AnotherAnswerThanLog, call,
				"The operation at log index %d reported finding %v, although the preceding entries had "+
					"left %s there.\nThe same operation made %v.", index, t, want, effect.Made[0])
			f.Expected = want
			return
		}
	}
}

// checkRead implements [comparison.placeEffect] for an effect that only reads. There must be one
// index at which all keys had the values that were read.
func (c *comparison) checkRead(
	call history.Call, effect *Effect, minIndex uint64,
) (uint64, bool) {
	index := minIndex
	for advanced := true; advanced; {
		advanced = false
		for _, t := range effect.Saw {
			s, ok := c.findReadState(call, t, minIndex, index)
			if !ok {
				return minIndex, false
			}
			if s.from > index {
				index, advanced = s.from, true
			}
		}
	}
	return index, true
}

// checkRangeRead implements [comparison.placeEffect] for a read of all keys with a prefix. Each key
// may have been read at a different index.
func (c *comparison) checkRangeRead(
	call history.Call, effect *Effect, minIndex uint64,
) (uint64, bool) {
	index := minIndex
	readKeys := make(map[string]bool, len(effect.Saw))
	for _, t := range effect.Saw {
		s, ok := c.findReadState(call, t, minIndex, minIndex)
		if !ok {
			return minIndex, false
		}
		readKeys[t.Key] = true
		index = max(index, s.from)
	}
	i, _ := slices.BinarySearch(c.keys, effect.All)
	for ; i < len(c.keys) && strings.HasPrefix(c.keys[i], effect.All); i++ {
		if readKeys[c.keys[i]] {
			continue
		}
		// The read omitted this key, so check it as a key-value pair ([Text]) with an empty value.
		if _, ok := c.findReadState(call, Text{Key: c.keys[i]}, minIndex, minIndex); !ok {
			return minIndex, false
		}
	}
	return index, true
}

// findReadState returns the first state, current at index or later, in which a key had the value
// that call read. minIndex is the lowest index that real time allows. If there is no such state,
// it returns false, and adds a finding unless an incomplete trace may explain the value.
func (c *comparison) findReadState(
	call history.Call, t Text, minIndex, index uint64,
) (*keyState, bool) {
	s, known := c.findState(t, index)
	afterTrace := call.To >= c.lastLoggedStart // it may have seen changes that the trace lacks
	switch {
	case known && !s.replacedBy(index):
		return s, true
	case afterTrace && !known && c.unloggedChange[t.Key],
		afterTrace && t.Text == "" && c.maybeRemoved[t.Key]:
	case !known:
		f := c.addFinding(class.PhantomValue, call,
			"A read found %v, although no applied log entry gave the key that value.", t)
		f.Expected = "a value from the log"
	case s.replacedBy(minIndex):
		want := c.valueAt(t.Key, minIndex)
		f := c.addFinding(class.StaleRead, call,
			"A read found %v, although a committed write had replaced that with %s before the read "+
				"began.\n"+
				"The result was out of date from log index %d on.\n"+
				"%s", t, want, s.to, c.describeWitness(minIndex))
		f.Expected = want + " or newer"
	default:
		want := c.valueAt(t.Key, index)
		f := c.addFinding(class.TornRead, call,
			"A transaction mixed two states: it saw the write at log index %d, but also %v, which was "+
				"overwritten at index %d.\nAt index %[1]d, that key held %[4]s.", index, t, s.to, want)
		f.Expected = want + " in " + describeKey(t.Key)
	}
	return s, false
}

// checkCounts checks the keys with [Counted] changes. The log must not have more unacknowledged
// changes of such a key than there are operations with an unknown outcome.
func (c *comparison) checkCounts() {
	unacked := map[string]int32{}
	for i := range c.states {
		s := &c.states[i]
		counts := c.counted[s.Key]
		if counts == nil || s.from == 0 || s.succeeded > 0 {
			continue
		}
		unacked[s.Key]++
		if unacked[s.Key] != counts.unknown+1 { // report only the first change too many
			continue
		}
		kind := class.ExecutedTwice
		if counts.failed > 0 {
			kind = class.FailedButInLog
		}
		c.findings.add("", kind,
			"The log changed %s %s without an acknowledged operation. Operations with an unknown "+
				"outcome explain at most %s.\n"+
				"These changes are at or before log index %d.",
			describeKey(s.Key), howOften(unacked[s.Key]), phrase.Count(int(counts.unknown), "change"),
			s.from).Key = s.Key
	}
}
