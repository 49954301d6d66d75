package importer

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// clock parses the times in a file. Integers are nanoseconds, unless their field names another unit
// or they are large enough to be milliseconds or microseconds since 1970. If any time has a
// fraction, all times are seconds, or milliseconds since 1970.
type clock struct {
	// unit is the unit of numeric times in nanoseconds, or 0 while there is no evidence for a unit.
	unit int64
	// resolution is the value of the last digit of dates and fractions, or 0 if there are none.
	resolution time.Duration
	// layout is the layout of the previous date. The next date almost always has the same layout.
	layout        string
	lastTimeOfDay time.Time // the previous time that had no date
	// hasOwnUnits is set if a time has its unit in its text, as in 1.5s.
	hasOwnUnits bool
	// hasNamedUnit is set if unit comes from the name of a field.
	hasNamedUnit bool
}

// fraction matches the fractional seconds of a date.
var fraction = regexp.MustCompile(`:\d\d(?:[.,](\d{1,9}))?(?:[^:\d]|$)`)

// layouts lists the non-numeric time formats: a date, a time of day and a zone. In 3/4/2026 either
// the day or the month can come first.
var layouts = func() (all []string) {
	for _, date := range []string{"2006-01-02T", "2006-01-02 ", "2006/01/02 ", "02.01.2006 ",
		"02/Jan/2006:", "2/1/2006 ", "1/2/2006 ", ""} {
		for _, zone := range []string{"", "Z07:00", "Z0700", "Z07", " MST", " -0700", " -0700 MST"} {
			all = append(all, date+"15:04:05.999999999"+zone)
		}
	}
	return all
}()

// units maps the unit suffixes of field names, as in t_end_us and startTimeMillis, to durations.
var units = map[string]time.Duration{
	"ns": 1, "nano": 1, "nanos": 1, "nanoseconds": 1,
	"us": time.Microsecond, "micro": time.Microsecond, "micros": time.Microsecond,
	"microseconds": time.Microsecond,
	"ms":           time.Millisecond, "milli": time.Millisecond, "millis": time.Millisecond,
	"milliseconds": time.Millisecond,
	"sec":          time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
}

// unitOf returns the unit that a field name implies. It returns 0 if the name has no unit or source
// is a more complex expression.
func unitOf(source string) time.Duration {
	path := pathOf(source)
	if path == nil {
		return 0
	}
	name := path[len(path)-1]
	// The second submatch is the unit.
	if m := splitTimeName(name); m != nil && m[2] != "" {
		return units[m[2]]
	}
	words := append([]string{""}, nameWords.FindAllString(name, -1)...)
	return units[strings.ToLower(words[len(words)-1])]
}

// epochUnit returns the unit in which n is a plausible time since 1970, or 0 if there is none.
func epochUnit(n float64) int64 {
	const from, to = 1e9, 4e9 // 2001 to 2096, in seconds
	for unit := int64(time.Second); unit > 0; unit /= 1000 {
		if seconds := n * float64(unit) / 1e9; seconds >= from && seconds < to {
			return unit
		}
	}
	return 0
}

// isCounter reports whether all times are integers of unknown unit.
func (c *clock) isCounter() bool { return c.unit == 0 && c.resolution == 0 }

// tooDenseForNanos reports whether n times are too close together to be nanoseconds.
func tooDenseForNanos(first, last int64, n int) bool {
	return last-first <= int64(n)*int64(time.Microsecond)
}

// detectUnixSeconds resolves times that could be either seconds since 1970 or nanoseconds since the
// start of the test. It picks seconds if they are too close together to be nanoseconds.
func (r *reader) detectUnixSeconds() {
	first, last := int64(math.MaxInt64), int64(0)
	for _, c := range r.calls {
		for _, t := range []int64{c.startTime, c.endTime} {
			if t != missing {
				first, last = min(first, t), max(last, t)
			}
		}
	}
	if r.clock.isCounter() && tooDenseForNanos(first, last, 2*len(r.calls)) &&
		epochUnit(float64(first)) == int64(time.Second) {
		r.clock.unit = int64(time.Second)
		r.scale(r.clock.unit)
	}
}

// parseDuration parses how long an operation took: "12ms", or 12 in a field such as elapsed_ms.
// margin is the resolution of the duration plus that of the times. The caller must add it, since
// both may have been rounded down, and an operation that seems to end too early could cause a false
// violation.
func (c *clock) parseDuration(
	name string, value []byte, unit time.Duration,
) (took, margin time.Duration, err error) {
	text := textOf(value)
	if n, err := strconv.ParseFloat(text, 64); err == nil && n >= 0 && unit > 0 {
		_, part, _ := strings.Cut(text, ".")
		step := float64(unit) / math.Pow10(len(part))
		return time.Duration(math.Round(n * float64(unit))), time.Duration(step) + c.step(), nil
	}
	took, err = time.ParseDuration(text)
	last := strings.LastIndexAny(text, "0123456789")
	if err != nil || took < 0 || last < 0 {
		return 0, 0, fmt.Errorf("the field %.40q: %.60s is not a recognised duration", name, value)
	}
	// The resolution is one unit of the last digit: "12.5ms" becomes "00.1ms".
	zeros := strings.Map(func(r rune) rune {
		if r >= '1' && r <= '9' {
			return '0'
		}
		return r
	}, text[:last])
	step, err := time.ParseDuration(zeros + "1" + text[last+1:])
	return took, step + c.step(), err
}

// step returns the resolution of the times.
func (c *clock) step() time.Duration { return cmp.Or(c.resolution, time.Duration(c.unit)) }

// updateResolution lowers c.resolution, if necessary, for a time that is measured in unit and has
// the digits in fraction after its decimal point.
func (c *clock) updateResolution(fraction string, unit time.Duration) {
	step := max(1, time.Duration(float64(unit)/math.Pow10(len(fraction))))
	if c.resolution == 0 || step < c.resolution {
		c.resolution = step
	}
}

// parse parses a time. unit is the unit that the field name implies for numbers, or 0. If the unit
// turns out to differ from the unit assumed so far, it calls scale to multiply all earlier times.
func (c *clock) parse(unit time.Duration, value []byte, scale func(factor int64)) (int64, error) {
	if isNull(value) {
		return 0, &Error{Text: "the operation has no timestamp",
			hint: "--map 'start=.NAME end=.NAME' names the timestamp fields"}
	}
	if isObject(value) {
		return c.parseCompound(value)
	}
	text := textOf(value)
	n, ok := parseInteger(value)
	if !ok && text != string(value) {
		n, ok = parseInteger([]byte(text))
	}
	if ok {
		if c.unit == 0 {
			// Whole seconds since 1970 could also be nanoseconds since the start of the test, so leave
			// that case to [reader.detectUnixSeconds].
			unixUnit := epochUnit(float64(n))
			if unixUnit == int64(time.Second) {
				unixUnit = 0
			}
			c.hasNamedUnit = unit > 0
			c.unit = cmp.Or(int64(unit), unixUnit)
			if c.unit > 1 {
				scale(c.unit)
			}
		}
		return n * max(c.unitFor(unit), 1), nil
	}
	if n, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(n) < 9e18 {
		whole, part := math.Modf(n)
		if c.unit == 0 && (part != 0 || epochUnit(n) != 1) {
			c.unit, c.hasNamedUnit = cmp.Or(int64(unit), epochUnit(n), int64(time.Second)), unit > 0
			scale(c.unit)
		}
		fieldUnit := c.unitFor(unit)
		if _, digits, found := strings.Cut(text, "."); found {
			c.updateResolution(digits, time.Duration(max(fieldUnit, 1)))
		}
		return int64(whole)*max(fieldUnit, 1) + int64(math.Round(part*float64(fieldUnit))), nil
	}
	if d, err := time.ParseDuration(text); err == nil {
		c.hasOwnUnits = true
		return int64(d), nil
	}
	if t, err := time.Parse(c.layout, text); err == nil && c.layout != "" {
		return c.dateToNanos(t, text), nil
	}
	// A date such as 3/4/2026 is ambiguous. Accept such a layout only if the day is too large to be
	// a month.
	const lastMonth = 12
	for _, c.layout = range layouts {
		t, err := time.Parse(c.layout, text)
		if err == nil && (c.layout[1] != '/' || t.Day() > lastMonth) {
			return c.dateToNanos(t, text), nil
		}
	}
	c.layout = ""
	return 0, &Error{Text: fmt.Sprintf("%.60s is not a recognised time", value),
		hint: `convert it, as in --map 'start=(.begin | strptime("%d/%m/%Y %H:%M:%S") | mktime)'`}
}

// unitFor returns the unit of a number in a field. namedUnit is the unit that the field's name
// implies, or 0. Fields such as start_ms and end_us each keep their own unit.
func (c *clock) unitFor(namedUnit time.Duration) int64 {
	if c.hasNamedUnit && namedUnit > 0 {
		return int64(namedUnit)
	}
	return c.unit
}

// parseCompound parses a time given in several units, such as {"seconds":17,"nanos":5}.
func (c *clock) parseCompound(object []byte) (total int64, err error) {
	for name, value := range ednjson.Members(object) {
		n, ok := parseInteger([]byte(textOf(value)))
		unit := units[plainWord(string(name))]
		if !ok || unit == 0 {
			return 0, fmt.Errorf("%.60s is not a recognised time", object)
		}
		total += n * int64(unit)
	}
	c.unit = max(c.unit, 1)
	return total, nil
}

// dateToNanos converts a time that was parsed from text. A time without a date gets the day that
// puts it closest to the previous time, because clocks wrap around at midnight.
func (c *clock) dateToNanos(t time.Time, text string) int64 {
	if t.Year() == 0 {
		const day = 24 * time.Hour
		t = t.AddDate(1970, 0, 0)
		if !c.lastTimeOfDay.IsZero() {
			t = t.Add(c.lastTimeOfDay.Sub(t).Round(day))
		}
		c.lastTimeOfDay = t
	}
	if m := fraction.FindStringSubmatch(text); m != nil {
		c.updateResolution(m[1], time.Second)
	}
	return t.UnixNano()
}
