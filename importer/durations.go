package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Many logs give one time and a duration for each operation:
//
//	{"time":"2026-05-01T10:00:00.12Z","level":"INFO","op":"get","key":"x","value":5,"took":"12ms"}

// applyDurations computes the start and end of each operation from one time and a duration. If any
// record has both a start and an end, a record without an end is an unfinished operation.
func (r *reader) applyDurations() error {
	for _, c := range r.calls {
		if f := c.facts.fact(partTimestamp); c.startTime == missing && c.endTime == missing &&
			(r.hasBothTimes || f == nil || isNull(f.value)) {
			err := c.errorf("the operation has no timestamp")
			err.hint = "--map 'start=.NAME end=.NAME' names the timestamp fields"
			return err
		}
	}
	if r.hasBothTimes || r.watches == len(r.calls) {
		return nil
	}
	// Put the only time of each call into startTime for now, even if it is really the end time.
	var all []*call
	for _, c := range r.calls {
		if f := c.facts.fact(partTimestamp); c.startTime == missing && c.endTime == missing && f != nil {
			var err error
			if c.startTime, err = r.parseTime(c, *f); err != nil {
				return inLine(c.line, err)
			}
		} else if c.startTime == missing {
			c.startTime, c.endTime = c.endTime, missing
		}
		if c.facts.fact(partDuration) != nil {
			all = append(all, c)
		}
	}
	if len(all) == 0 {
		if !r.calls[0].facts.has(partEnd) {
			r.out.addDoubt(Doubt{Line: r.calls[0].line, Text: "no operation has an end or a duration",
				Valid: true, Invalid: true, rule: "end=.NAME",
				Hint: `--map 'end=.NAME' or 'duration="\(.NAME)ms"' names the field`})
		}
		return nil
	}
	unit, err := r.durationUnit(all)
	if err != nil {
		return err
	}
	ends, first := make([]int64, len(all)), all[0].startTime
	for i, c := range all {
		first = min(first, c.startTime)
		f := c.facts.fact(partDuration)
		ends[i] = c.startTime
		if isNull(f.value) {
			continue
		}
		took, margin, err := r.clock.parseDuration(f.field.path, f.value, unit)
		if err != nil {
			return inLine(c.line, err)
		}
		ends[i], c.endMargin = c.startTime+int64(took+margin), margin
	}
	timesAreEnds := r.areEndTimes(all, ends)
	for i, c := range all {
		switch took := ends[i] - c.startTime; {
		case timesAreEnds && isNull(c.facts.fact(partDuration).value):
			c.startTime, c.endTime = first, c.startTime // the operation may have begun at any time
			r.lacksTimes = true
		case timesAreEnds:
			c.startTime, c.endTime = c.startTime-took, c.startTime
			c.startMargin, c.endMargin = c.endMargin, 0
		case !isNull(c.facts.fact(partDuration).value):
			c.endTime = ends[i]
		}
	}
	return nil
}

// fact returns the first fact for part p, or nil.
func (all facts) fact(p part) *fact {
	if i := slices.IndexFunc(all, func(f fact) bool { return f.part == p }); i >= 0 {
		return &all[i]
	}
	return nil
}

// timeFact returns the fact that holds the time of an operation.
func (all facts) timeFact() *fact {
	return cmp.Or(all.fact(partStart), all.fact(partEnd), all.fact(partTimestamp))
}

// areEndTimes reports whether the times of the calls are end times rather than start times. A line
// is written when its operation ends, so end times increase from line to line. ends holds what the
// end times would be if the times were start times.
func (r *reader) areEndTimes(all []*call, ends []int64) bool {
	time := all[0].facts.timeFact()
	timeInversions, endInversions := 0, 0
	for i := 1; i < len(all); i++ {
		if all[i].startTime < all[i-1].startTime {
			timeInversions++
		}
		if ends[i] < ends[i-1] {
			endInversions++
		}
	}
	const minRatio = 4 // loggers sometimes swap adjacent lines
	likelyStarts := timeInversions > minRatio*endInversions
	likelyEnds := endInversions > minRatio*timeInversions
	explicit, source := time.part != partTimestamp, r.source(time.field)
	timesAreEnds := time.part == partEnd || !explicit && likelyEnds && r.isLog
	chosen, other := "start="+source, "end="+source
	if timesAreEnds {
		chosen, other = other, chosen
	}
	q := Question{Else: r.opts.withRule(other, "start", "end", "time"),
		Text: fmt.Sprintf("%s: it is not clear whether %s is the start or the end of an operation",
			r.out.where(all[0].line), source),
		Hint: fmt.Sprintf("--map 'end=%s' if lines are written when operations end, as in most logs, "+
			"or else --map 'start=%[1]s'", source)}
	switch {
	case explicit && !time.field.fromMap: // the field's name says start or end
	case explicit && likelyStarts != likelyEnds && likelyEnds != timesAreEnds:
		q.Invalid = true
		q.Hint = fmt.Sprintf("the order of the lines suggests --map '%s'; 'start=…' together with "+
			"'end=…' sets both times", other)
		r.out.addQuestion(q)
	case explicit || likelyStarts || timesAreEnds:
		q.Text = fmt.Sprintf("the verdict depends on whether %s is the start or the end of an "+
			"operation", source)
		q.Hint = fmt.Sprintf("the field was read as %s, but the verdict changes with --map '%s'",
			chosen, other)
		r.out.Remarks = append(r.out.Remarks, q)
	default:
		r.out.addQuestion(q)
	}
	return timesAreEnds
}

// durationUnit returns the unit of durations that are plain numbers, or 0 if their text has a unit.
// It picks the longest plausible unit and asks about the shorter units, because an operation that
// seems to end too early could cause a false violation.
func (r *reader) durationUnit(all []*call) (time.Duration, error) {
	source := r.source(all[0].facts.fact(partDuration).field)
	if r.clock.resolution == 0 && r.clock.unit == 0 {
		return 0, &Error{Line: all[0].line, Text: "the times are numbers, and their unit is not known",
			hint: fmt.Sprintf("use --map 'end=%s+%s', or 'start=%[1]s-%[2]s'",
				r.source(all[0].facts.timeFact().field), source)}
	}
	if unit := unitOf(source); unit > 0 {
		return unit, nil
	}
	total, first, last := 0.0, all[0].startTime, all[0].startTime
	for _, c := range all {
		if isNull(c.facts.fact(partDuration).value) {
			continue
		}
		n, err := strconv.ParseFloat(textOf(c.facts.fact(partDuration).value), 64)
		if err != nil {
			return 0, nil //nolint:nilerr // a non-numeric duration has its own unit
		}
		total += n
		first, last = min(first, c.startTime), max(last, c.startTime)
	}
	// A unit is implausible if it implies an average of maxConcurrency concurrent operations, which
	// no real test has. Fewer than minSample operations are too few to tell.
	const maxConcurrency, minSample = 1000, 10
	longest := time.Duration(0)
	for unit := time.Second; unit > 0; unit /= 1000 {
		isPlausible := len(all) < minSample || total*float64(unit) < maxConcurrency*float64(last-first)
		switch {
		case !isPlausible && unit > 1: // nanoseconds remain as the last resort
		case longest == 0:
			longest = unit
			if int64(unit) == r.clock.unit && r.clock.resolution == 0 {
				return unit, nil // the same unit as the times
			}
		default:
			rule := func(unit time.Duration) string {
				name := map[time.Duration]string{time.Second: "s", time.Millisecond: "ms",
					time.Microsecond: "us", 1: "ns"}[unit]
				return fmt.Sprintf(`duration="\(%s)%s"`, source, name)
			}
			r.out.addQuestion(Question{Else: r.opts.withRule(rule(unit), "duration"),
				Hint: fmt.Sprintf("--map '%s' sets it; the shorter units are ms, us or ns", rule(longest)),
				Text: fmt.Sprintf("%s: the unit of %s is not known", r.out.where(all[0].line), source)})
		}
	}
	return longest, nil
}
