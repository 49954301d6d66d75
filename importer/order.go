package importer

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// event is the start or the end of an operation.
type event struct {
	*call
	isEnd bool
	time  int64

	// The fields below sort the events of operations that have one record each. number counts these
	// operations in the order of their lines, turn orders events with the same time, and begin is
	// the start that belongs to an end.
	number, turn int
	begin        *event
}

// position returns the position of ev in the file.
func (ev *event) position() location {
	if ev.isEnd {
		return ev.endLocation()
	}
	return ev.location
}

// hasEnded reports whether the file has the end of the operation.
func (c *call) hasEnded() bool { return c.endTime != missing || c.endRecord.line > 0 }

// endLocation returns the position of the operation's end in the file.
func (c *call) endLocation() location {
	if c.endRecord.line > 0 {
		return c.endRecord
	}
	return c.location
}

// eventsOfWholeRecords returns the sorted events of operations that have one record each. An
// operation that begins at the instant when another client's operation ends overlaps it.
func (r *reader) eventsOfWholeRecords() []event {
	first := int64(math.MaxInt64)
	for _, c := range r.calls {
		if c.startTime != missing {
			first = min(first, c.startTime)
		}
	}
	spans := make([]span, len(r.calls))
	for i, c := range r.calls {
		if c.startTime == missing { // the operation may have begun at any time
			c.startTime, r.lacksTimes = min(first, c.endTime), true
		}
		spans[i].start = &event{call: c, time: c.startTime, turn: -1}
		if c.endTime != missing {
			spans[i].end = &event{call: c, isEnd: true, time: c.endTime, number: i, turn: math.MaxInt,
				begin: spans[i].start}
		}
	}
	r.keepClientOrder(spans)
	return sortedEvents(spans)
}

// sortedEvents returns the events in order, with strictly increasing times.
func sortedEvents(spans []span) (all []event) {
	for _, op := range spans {
		all = append(all, *op.start)
		if op.end != nil {
			op.end.time = max(op.end.time, op.start.time)
			all = append(all, *op.end)
		}
	}
	slices.SortStableFunc(all, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.turn, b.turn))
	})
	times := make([]int64, len(all))
	for i := range all {
		times[i] = all[i].time
	}
	times = makeIncreasing(times)
	shiftToZero(times)
	for i := range all {
		all[i].time = times[i]
	}
	return all
}

// sortRecords sorts start and end records. It returns strictly increasing times that are as close
// as possible to the times in the file. If every record has an index, the indexes give the order.
// Otherwise the lines do, unless the times contradict them.
func (r *reader) sortRecords() (times []int64, err error) {
	n, withTime, withIndex := len(r.calls), 0, 0
	for _, c := range r.calls {
		if c.index != missing {
			withIndex++
		}
		if c.startTime != missing {
			withTime++
		}
	}
	r.lacksTimes = withTime < n
	hasExplicitOrder := withTime < n // the lines or the indexes give the order
	if withIndex == n {
		sorted, duplicate := r.sortedBy(r.calls, func(c *call) int64 { return c.index })
		switch {
		case duplicate == "":
			hasExplicitOrder, r.calls = true, sorted
		case withTime < n && !slices.Equal(r.calls, sorted):
			r.reportOrderConflict(duplicate + ", and the order of the lines differs from :index")
			if r.opts.otherOrder {
				r.calls = sorted
			}
		}
	} else if err := r.checkIndexOrder(); err != nil && withTime < n {
		return nil, err
	}
	times = make([]int64, n)
	last := int64(0)
	for i, c := range r.calls {
		if withTime == 0 {
			last = int64(i)
		} else if c.startTime != missing {
			last = c.startTime
		}
		times[i] = last
	}
	a, b, gap := r.largestContradiction(times)
	if gap == 0 || gap <= r.clockTolerance(times) {
		return makeIncreasing(times), nil
	}
	if hasExplicitOrder {
		where := fmt.Sprintf("the order is inconsistent: %s comes before %s by position or :index, "+
			"but not by :time",
			r.out.where(a.line), r.out.where(b.line))
		if withTime < n {
			return nil, errors.New(where + "; not every operation has a time, so the order is not known")
		}
		r.reportOrderConflict(where)
		if !r.opts.otherOrder {
			return makeIncreasing(times), nil
		}
	}
	r.sortedByTime = true
	r.calls, _ = r.sortedBy(r.calls, func(c *call) int64 { return c.startTime })
	slices.Sort(times)
	return makeIncreasing(times), nil
}

// checkIndexOrder returns an error if a record has a lower index than an earlier record.
func (r *reader) checkIndexOrder() error {
	var last *call
	for _, c := range r.calls {
		if last != nil && c.index != missing && c.index < last.index {
			return c.errorf("this operation comes after %s, but has a lower :index (%d); not every "+
				"operation has an :index, so the order is not known", r.out.where(last.line), c.index)
		}
		if c.index != missing {
			last = c
		}
	}
	return nil
}

// sortedBy returns the records sorted by value. If a value occurs twice, duplicate is a message
// that names both lines; otherwise it is empty.
func (r *reader) sortedBy(all []*call, value func(*call) int64) (sorted []*call, duplicate string) {
	sorted = slices.Clone(all)
	slices.SortStableFunc(sorted, func(a, b *call) int { return cmp.Compare(value(a), value(b)) })
	for i, c := range sorted[1:] {
		if value(sorted[i]) == value(c) {
			return sorted, fmt.Sprintf("%s and %s have the same :index %d",
				r.out.where(sorted[i].line), r.out.where(c.line), value(c))
		}
	}
	return sorted, ""
}

// reportOrderConflict records that the file gives two conflicting orders of operations, and asks
// which order is real.
func (r *reader) reportOrderConflict(text string) {
	r.out.Conflict = text
	other := r.opts
	other.otherOrder = !other.otherOrder
	r.out.addQuestion(Question{Text: text, Else: other,
		Hint: "remove the field with the wrong order from the file"})
}

// largestContradiction finds a start and an end whose record order contradicts their times. gap is
// the largest such difference, or 0 if there is none. Only such pairs can change a verdict.
func (r *reader) largestContradiction(times []int64) (a, b *call, gap int64) {
	// latest holds the index of the end record (true) and of the start record (false) with the
	// greatest time so far.
	latest := map[bool]int{true: -1, false: -1}
	for i, c := range r.calls {
		if !c.isClient() {
			continue
		}
		if k := latest[!c.isEndRecord]; k >= 0 && times[k]-times[i] > gap {
			a, b, gap = r.calls[k], c, times[k]-times[i]
		}
		if k := latest[c.isEndRecord]; k < 0 || times[i] > times[k] {
			latest[c.isEndRecord] = i
		}
	}
	return a, b, gap
}

// clockTolerance returns how far the clocks of adjacent records may disagree: a small fraction of
// the average duration of an operation.
func (r *reader) clockTolerance(times []int64) int64 {
	startTimes, total, endCount := map[string]int64{}, 0.0, 0
	for i, c := range r.calls {
		client := string(c.facts.client())
		if !c.isEndRecord {
			startTimes[client] = times[i]
		} else if begin, known := startTimes[client]; known && c.isClient() {
			total += float64(max(times[i]-begin, 0))
			endCount++
		}
	}
	return min(int64(total/float64(max(endCount, 1))/10), int64(time.Millisecond))
}

// makeIncreasing makes times strictly increasing with little change. It either raises each time to
// the maximum of the times before it, or lowers each time to the minimum of the times after it.
func makeIncreasing(times []int64) []int64 {
	if !slices.IsSorted(times) {
		times = nearestSorted(times)
	}
	for i := 1; i < len(times); i++ {
		times[i] = max(times[i], times[i-1]+1)
	}
	return times
}

// nearestSorted returns times raised or lowered into sorted order, whichever changes them less.
func nearestSorted(times []int64) []int64 {
	late, early := slices.Clone(times), slices.Clone(times)
	var raised, lowered float64
	for i := 1; i < len(late); i++ {
		late[i] = max(late[i], late[i-1])
		raised += float64(late[i] - times[i])
	}
	for i := len(early) - 2; i >= 0; i-- {
		early[i] = min(early[i], early[i+1])
		lowered += float64(times[i] - early[i])
	}
	if lowered < raised {
		return early
	}
	return late
}

// shiftToZero shifts times to start at zero unless their clock started with the test. Other clocks
// count from 1970, from the boot of a machine, or from any point.
func shiftToZero(times []int64) {
	const maxTestOffset = int64(11 * 24 * time.Hour)
	first := slices.Min(times)
	if first >= 0 && first < min(maxTestOffset, max(int64(time.Minute), slices.Max(times)-first)) {
		return
	}
	for i := range times {
		times[i] -= first
	}
}

// The values of [history.Header].Times for times that were not measured.
const (
	timesAreOrder   = "order"
	timesHaveNoUnit = "no unit"
)

// timesOf returns the value of [history.Header].Times for these events; "" means that their times
// were measured, in a known unit. Jepsen and porcupine count nanoseconds, unless their times are
// too close together for that.
func (r *reader) timesOf(all []event) string {
	n := len(all)
	switch {
	case r.lacksTimes:
		return timesAreOrder
	case n == 0 || !r.clock.isCounter() || r.clock.hasOwnUnits:
		return ""
	case tooDenseForNanos(all[0].time, all[n-1].time, n), !r.countsNanos():
		return timesHaveNoUnit
	}
	return ""
}

// countsNanos reports whether the file is from a tool whose times are nanoseconds, or the map
// multiplies the times to convert them to nanoseconds.
func (r *reader) countsNanos() bool {
	multiplied := strings.Contains(r.mapRules["start"]+r.mapRules["end"]+r.mapRules["time"], "*")
	return multiplied || r.isJepsen() || r.rootField.children["Input"] != nil || r.hasEtcdRequests ||
		r.watches > 0
}

// spreadTimes converts times to seconds if they show only an order, and are too close together to
// tell them apart in a report.
func (r *reader) spreadTimes(all []event) {
	n, times := len(all), r.out.History.Header.Times
	switch {
	case times == "":
	case !tooDenseForNanos(all[0].time, all[n-1].time, n) && times == timesAreOrder:
		r.addNote("some records have no timestamp, so each is shown at the time of another record")
	case !tooDenseForNanos(all[0].time, all[n-1].time, n):
		r.addNote("the unit of the times is not known, and they are shown as nanoseconds; a map can " +
			"multiply them: start=.NAME*1000")
	default:
		for i := range all {
			all[i].time *= int64(time.Second)
		}
		if all[0].startTime == missing {
			r.addNote("the history has no timestamps, so positions are shown as seconds " +
				"(operation 3 at 3 s)")
			return
		}
		r.addNote("the times are too close together to be nanoseconds, so they are shown as seconds "+
			"(the last is %d s)",
			all[n-1].time/int64(time.Second))
	}
}
