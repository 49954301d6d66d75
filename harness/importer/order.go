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

// moment is the start or the end of an operation, as an event in time.
type moment struct {
	*call
	ends bool
	time int64
}

// at returns the position of m in the file.
func (m *moment) at() place {
	if m.ends {
		return m.end()
	}
	return m.place
}

// hasEnded reports whether the file has the end of the operation.
func (c *call) hasEnded() bool { return c.to != missing || c.until.line > 0 }

// end returns the position of the operation's end in the file.
func (c *call) end() place {
	if c.until.line > 0 {
		return c.until
	}
	return c.place
}

// momentsOfWholeRecords returns the moments of operations that have one record each. An operation
// that begins at the instant when another ends overlaps it.
func (r *reader) momentsOfWholeRecords() []moment {
	first := int64(math.MaxInt64)
	for _, c := range r.all {
		if c.from != missing {
			first = min(first, c.from)
		}
	}
	var all []moment
	for _, c := range r.all {
		if c.from == missing { // the operation may have begun at any time
			c.from, r.lacksTimes = min(first, c.to), true
		}
		all = append(all, moment{call: c, time: c.from})
		if c.to != missing {
			all = append(all, moment{call: c, ends: true, time: c.to})
		}
	}
	slices.SortStableFunc(all, func(a, b moment) int {
		if a.time == b.time && a.ends != b.ends {
			return map[bool]int{true: 1, false: -1}[a.ends]
		}
		return cmp.Compare(a.time, b.time)
	})
	times := make([]int64, len(all))
	for i := range all {
		times[i] = all[i].time
	}
	times = increasing(times)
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
	n, timed, indexed := len(r.all), 0, 0
	for _, c := range r.all {
		if c.index != missing {
			indexed++
		}
		if c.from != missing {
			timed++
		}
	}
	r.lacksTimes = timed < n
	known := timed < n // the lines or the indexes give the order
	if indexed == n {
		sorted, twice := r.sortedBy(r.all, func(c *call) int64 { return c.index })
		switch {
		case twice == "":
			known, r.all = true, sorted
		case timed < n && !slices.Equal(r.all, sorted):
			r.conflict(twice + ", and the order of the lines differs from :index")
			if r.opts.otherOrder {
				r.all = sorted
			}
		}
	} else if err := r.checkIndexOrder(); err != nil && timed < n {
		return nil, err
	}
	times = make([]int64, n)
	last := int64(0)
	for i, c := range r.all {
		if timed == 0 {
			last = int64(i)
		} else if c.from != missing {
			last = c.from
		}
		times[i] = last
	}
	a, b, gap := r.largestContradiction(times)
	if gap == 0 || gap <= r.clockTolerance(times) {
		return increasing(times), nil
	}
	if known {
		where := fmt.Sprintf("the order is inconsistent: %s comes before %s by position or :index, "+
			"but not by :time",
			r.out.where(a.line), r.out.where(b.line))
		if timed < n {
			return nil, errors.New(where + "; not every operation has a time, so the order is not known")
		}
		if r.conflict(where); !r.opts.otherOrder {
			return increasing(times), nil
		}
	}
	r.byTime = true
	r.all, _ = r.sortedBy(r.all, func(c *call) int64 { return c.from })
	slices.Sort(times)
	return increasing(times), nil
}

// checkIndexOrder returns an error if a record has a lower index than an earlier record.
func (r *reader) checkIndexOrder() error {
	var last *call
	for _, c := range r.all {
		if last != nil && c.index != missing && c.index < last.index {
			return c.fail("this operation comes after %s, but has a lower :index (%d); not every "+
				"operation has an :index, so the order is not known", r.out.where(last.line), c.index)
		}
		if c.index != missing {
			last = c
		}
	}
	return nil
}

// sortedBy returns the records sorted by value. If a value occurs twice, twice says where.
func (r *reader) sortedBy(all []*call, value func(*call) int64) (sorted []*call, twice string) {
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

// conflict records that the file gives two conflicting orders of operations, and asks which order
// is real.
func (r *reader) conflict(text string) {
	r.out.Conflict = text
	other := r.opts
	other.otherOrder = !other.otherOrder
	r.out.ask(Question{Text: text, Else: other,
		Hint: "remove the field with the wrong order from the file"})
}

// largestContradiction finds a start and an end whose record order contradicts their times. gap is
// the largest such difference, or 0 if there is none. Only such pairs can change a verdict.
func (r *reader) largestContradiction(times []int64) (a, b *call, gap int64) {
	latest := map[bool]int{true: -1, false: -1} // the latest end and start so far, by time
	for i, c := range r.all {
		if !c.isClient() {
			continue
		}
		if k := latest[!c.ends]; k >= 0 && times[k]-times[i] > gap {
			a, b, gap = r.all[k], c, times[k]-times[i]
		}
		if k := latest[c.ends]; k < 0 || times[i] > times[k] {
			latest[c.ends] = i
		}
	}
	return a, b, gap
}

// clockTolerance returns how far the clocks of adjacent records may disagree: a small fraction of
// the average duration of an operation.
func (r *reader) clockTolerance(times []int64) int64 {
	began, total, ended := map[string]int64{}, 0.0, 0
	for i, c := range r.all {
		client := string(c.facts.client())
		if !c.ends {
			began[client] = times[i]
		} else if begin, known := began[client]; known && c.isClient() {
			total += float64(max(times[i]-begin, 0))
			ended++
		}
	}
	return min(int64(total/float64(max(ended, 1))/10), int64(time.Millisecond))
}

// increasing makes times strictly increasing with little change. It either raises each time to the
// maximum of the times before it, or lowers each time to the minimum of the times after it.
func increasing(times []int64) []int64 {
	if !slices.IsSorted(times) {
		times = nearestSorted(times)
	}
	for i := 1; i < len(times); i++ {
		times[i] = max(times[i], times[i-1]+1)
	}
	return times
}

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
	const never = int64(11 * 24 * time.Hour)
	first := slices.Min(times)
	if first >= 0 && first < min(never, max(int64(time.Minute), slices.Max(times)-first)) {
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
func (r *reader) timesOf(all []moment) string {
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
	multiplied := strings.Contains(r.sources["start"]+r.sources["end"]+r.sources["time"], "*")
	return multiplied || r.isJepsen() || r.names.within["Input"] != nil || r.etcd ||
		r.watches > 0
}

// spreadTimes converts times to seconds if they show only an order, and are too close together to
// tell them apart in a report.
func (r *reader) spreadTimes(all []moment) {
	n, times := len(all), r.out.History.Header.Times
	switch {
	case times == "":
	case !tooDenseForNanos(all[0].time, all[n-1].time, n) && times == timesAreOrder:
		r.note("some records have no timestamp, so each is shown at the time of another record")
	case !tooDenseForNanos(all[0].time, all[n-1].time, n):
		r.note("the unit of the times is not known, and they are shown as nanoseconds; a map can " +
			"multiply them: start=.NAME*1000")
	default:
		for i := range all {
			all[i].time *= int64(time.Second)
		}
		if all[0].from == missing {
			r.note("the history has no timestamps, so positions are shown as seconds " +
				"(operation 3 at 3 s)")
			return
		}
		r.note("the times are too close together to be nanoseconds, so they are shown as seconds "+
			"(the last is %d s)",
			all[n-1].time/int64(time.Second))
	}
}
