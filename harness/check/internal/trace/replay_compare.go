package trace

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/finding/limit"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Replay executes the log that the nodes applied on a model of the store. The model must give each
// client's response, at a position in the log that respects real time. Apart from sorting, this
// takes linear time. An error means that the result is unknown.
func (all *Set) Replay(h *history.History, effects Effects) (Result, error) {
	if len(all.applied.entries) == 0 {
		return Result{NotObservable: "the nodes do not print the entries that they apply"}, nil
	}
	log, err := execute(&all.applied)
	switch {
	case errors.Is(err, errBeyondModel):
		return Result{}, err
	case err != nil:
		return Result{NotObservable: err.Error()}, nil //nolint:nilerr // the traces show too little
	}
	calls, err := h.Calls()
	if err != nil {
		return Result{}, err
	}
	j := newComparison(log, h, calls, effects)
	j.judge()
	res := Result{Findings: j.findings, Summary: fmt.Sprintf("%s against %s",
		phrase.Count(j.judged, "operation"), phrase.Count(len(all.applied.entries), "applied entry"))}
	if len(res.Findings) == 0 && (j.skipped > 0 || j.judged == 0) {
		res.NotObservable = "the history has no operations to compare with the log"
		if j.skipped > 0 {
			res.NotObservable = fmt.Sprintf("%s could not be compared with the log, because this "+
				"check does not support that type of operation", phrase.Count(j.skipped, "operation"))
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

	// latest is when the last operation in the log began. If the run was cut short, the trace may lack
	// later operations.
	latest time.Duration
	// missing are the keys with a change that is not in the log. taken are the keys from which such a
	// change may have removed something.
	missing, taken map[string]bool
	counted        map[string]*tally // by key, the outcomes of operations with [Counted] changes

	floor     uint64       // the latest position that a client saw before the operation began
	floorCall history.Call // the operation that had seen that position
	keys      []string     // all keys in the log, in order

	judged, skipped int
	findings        findings
}

// newComparison returns a comparison that has counted the operations that made each change.
func newComparison(
	log *replay, h *history.History, calls []history.Call, effects Effects,
) *comparison {
	j := &comparison{
		replay: log, h: h, calls: calls, effects: effects, keys: slices.Sorted(maps.Keys(log.now)),
		missing: map[string]bool{}, taken: map[string]bool{}, counted: map[string]*tally{},
	}
	for _, c := range calls {
		all, known := j.effectsOf(c)
		if !known {
			j.skipped++
			continue
		}
		j.judged++
		for i := range all {
			for _, m := range all[i].Made {
				j.expect(c, m, all[i].Outcome)
			}
		}
	}
	return j
}

// expect records that an operation made a change, with this outcome.
func (j *comparison) expect(c history.Call, m Change, outcome history.Type) {
	if m.How == Removed {
		j.taken[m.Key] = j.taken[m.Key] || outcome != history.Fail
		return
	}
	if m.How == Counted {
		if j.counted[m.Key] == nil {
			j.counted[m.Key] = &tally{}
		}
		j.counted[m.Key].add(outcome)
	}
	if s, times := j.change(m); times > 0 {
		s.add(outcome)
		j.latest = max(j.latest, c.From)
	} else if outcome != history.Fail {
		j.missing[m.Key] = true
		j.taken[m.Key] = j.taken[m.Key] || m.How == Took
	}
}

func (t *tally) add(outcome history.Type) {
	switch outcome {
	case history.Ok:
		t.made++
	case history.Fail:
		t.failed++
	default:
		t.maybe++
	}
}

// effectsOf returns the effects of a call.
func (j *comparison) effectsOf(c history.Call) ([]Effect, bool) {
	begin, end := j.h.Invocation(&c), j.h.Completion(&c)
	if c.Done < 0 {
		return j.effects(&begin, nil, c.Outcome)
	}
	return j.effects(&begin, &end, c.Outcome)
}

// judge processes the operations in time order. Each operation gets the first position in the log
// that explains it and is not before the positions of operations that ended before it began. If
// this search finds no position, none exists.
func (j *comparison) judge() {
	begun, ended := slices.Clone(j.calls), slices.Clone(j.calls)
	slices.SortStableFunc(begun, func(a, b history.Call) int { return cmp.Compare(a.From, b.From) })
	slices.SortStableFunc(ended, func(a, b history.Call) int { return cmp.Compare(a.To, b.To) })
	reached := map[int32]uint64{} // by invocation, the position of a successful operation
	for _, c := range begun {
		for ; ended[0].To < c.From; ended = ended[1:] {
			if place := reached[ended[0].Invoke]; place > j.floor {
				j.floor, j.floorCall = place, ended[0]
			}
			delete(reached, ended[0].Invoke)
		}
		all, _ := j.effectsOf(c)
		place, known := j.floor, true
		for i := 0; i < len(all) && known; i++ {
			place, known = j.position(c, &all[i], place)
		}
		if c.Outcome == history.Ok && place > j.floor {
			reached[c.Invoke] = place
		}
		if len(j.findings) >= limit.TraceFindings.Value() {
			return
		}
	}
	j.judgeCounts()
}

// position finds the position of an effect in the log, at or after from, the position that the
// operation had reached. It returns false if there is no such position or it is not known; then the
// following effects cannot be checked.
func (j *comparison) position(c history.Call, d *Effect, from uint64) (uint64, bool) {
	switch {
	case len(d.Made) > 0:
		return j.judgeChanges(c, d, from)
	case d.All != "":
		return j.judgeRangeRead(c, d, from)
	}
	return j.judgeRead(c, d, from)
}

// judgeChanges checks an effect with changes, whatever their outcome.
func (j *comparison) judgeChanges(c history.Call, d *Effect, from uint64) (uint64, bool) {
	m := d.Made[0]
	if m.How == Removed {
		return from, true
	}
	s, times := j.change(m)
	did := d.Outcome == history.Ok
	switch {
	case times == 0:
		if did && c.To < j.latest {
			f := j.found(class.AcknowledgedButNotInLog, c,
				"The store acknowledged %v, but no applied log entry made that change.", m)
			f.Expected = "an error, since the write was not applied"
		}
		return from, !did
	case d.Outcome == history.Fail:
		if times > s.made+s.maybe {
			f := j.found(class.FailedButInLog, c,
				"The store reported that %v had failed, but applied it at log index %d.", m, s.from)
			f.Expected = "success, or an unknown outcome"
		}
		return from, true
	case times > s.made+s.maybe && s.failed == 0:
		j.found(class.ExecutedTwice, c,
			"Clients requested %v %s, but the store applied it %s.\n"+
				"It was first applied at log index %d.",
			m, howOften(s.made+s.maybe), howOften(times), s.from)
		return from, false
	case did && s.made > times:
		j.found(class.AnsweredTwice, c,
			"The store acknowledged %d separate requests for %v, but applied that change only %s.\n"+
				"It was first applied at index %d.", s.made, m, howOften(times), s.from)
		return from, false
	case s.made+s.maybe > 1 || times > 1: // it is not known which entry belongs to which operation
		return from, !did
	case s.from <= from:
		j.found(class.AgainstRealTime, c,
			"The store put %v at log index %d, although index %d had already been applied before the "+
				"request was sent.\n"+
				"%s", m, s.from, from, j.describeWitness(from))
		return from, false
	case !did:
		return from, true
	}
	j.compareRest(c, d, s.from)
	return s.from, true
}

// compareRest compares the other changes and the reads of an effect with the entry at index, where
// its first change is.
func (j *comparison) compareRest(c history.Call, d *Effect, index uint64) {
	for _, m := range d.Made[1:] {
		if s, _ := j.change(m); s.from != index {
			j.found(class.DoneInPart, c,
				"A transaction was applied only in part: log index %d shows %v, but not %v.",
				index, d.Made[0], m)
			return
		}
	}
	for _, t := range d.Saw {
		if s, known := j.findState(t, index-1); !known || s.from >= index || s.ended(index-1) {
			want := j.valueAt(t.Key, index-1)
			f := j.found(class.AnotherAnswerThanLog, c,
				"The operation at log index %d reported finding %v, although the preceding entries had "+
					"left %s there.\nThe same operation made %v.", index, t, want, d.Made[0])
			f.Expected = want
			return
		}
	}
}

// judgeRead checks an effect that only read: at some position all texts must have been there.
func (j *comparison) judgeRead(c history.Call, d *Effect, from uint64) (uint64, bool) {
	place := from
	for moved := true; moved; {
		moved = false
		for _, t := range d.Saw {
			s, ok := j.findSeen(c, t, from, place)
			if !ok {
				return from, false
			}
			if s.from > place {
				place, moved = s.from, true
			}
		}
	}
	return place, true
}

// judgeRangeRead checks an effect that read all keys with a prefix.
func (j *comparison) judgeRangeRead(c history.Call, d *Effect, from uint64) (uint64, bool) {
	place := from
	seen := make(map[string]bool, len(d.Saw))
	for _, t := range d.Saw {
		s, ok := j.findSeen(c, t, from, from)
		if !ok {
			return from, false
		}
		seen[t.Key] = true
		place = max(place, s.from)
	}
	i, _ := slices.BinarySearch(j.keys, d.All)
	for ; i < len(j.keys) && strings.HasPrefix(j.keys[i], d.All); i++ {
		if seen[j.keys[i]] {
			continue
		}
		if _, ok := j.findSeen(c, Text{Key: j.keys[i]}, from, from); !ok {
			return from, false
		}
	}
	return place, true
}

// findSeen finds the first state with a text at or after place. The operation had already reached
// from.
func (j *comparison) findSeen(c history.Call, t Text, from, place uint64) (*state, bool) {
	s, known := j.findState(t, place)
	late := c.To >= j.latest // it may have seen changes that the trace lacks
	switch {
	case known && !s.ended(place):
		return s, true
	case late && !known && j.missing[t.Key], late && t.Text == "" && j.taken[t.Key]:
	case !known:
		f := j.found(class.PhantomValue, c,
			"A read found %v, although no applied log entry gave the key that value.", t)
		f.Expected = "a value from the log"
	case s.ended(from):
		want := j.valueAt(t.Key, from)
		f := j.found(class.StaleRead, c,
			"A read found %v, although a committed write had replaced that with %s before the read "+
				"began.\n"+
				"The result was out of date from log index %d on.\n"+
				"%s", t, want, s.to, j.describeWitness(from))
		f.Expected = want + " or newer"
	default:
		want := j.valueAt(t.Key, place)
		f := j.found(class.TornRead, c,
			"A transaction mixed two states: it saw the write at log index %d, but also %v, which was "+
				"overwritten at index %d.\nAt index %[1]d, that key held %[4]s.", place, t, s.to, want)
		f.Expected = want + " in " + describeKey(t.Key)
	}
	return s, false
}

// judgeCounts finds changes of counted keys without an operation that made them.
func (j *comparison) judgeCounts() {
	open := map[string]int32{}
	for i := range j.states {
		s := &j.states[i]
		t := j.counted[s.Key]
		if t == nil || s.from == 0 || s.made > 0 {
			continue
		}
		if open[s.Key]++; open[s.Key] != t.maybe+1 {
			continue
		}
		kind := class.ExecutedTwice
		if t.failed > 0 {
			kind = class.FailedButInLog
		}
		j.findings.add("", kind,
			"The log changed %s %s without an acknowledged operation. Operations with an unknown "+
				"outcome explain at most %s.\n"+
				"These changes are at or before log index %d.",
			describeKey(s.Key), howOften(open[s.Key]), phrase.Count(int(t.maybe), "change"),
			s.from).Key = s.Key
	}
}
