package render

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
)

// Duration formats a duration with three digits and a suitable unit.
func Duration(d time.Duration) string {
	switch abs := max(d, -d); {
	case abs == 0:
		return "0"
	case abs < time.Millisecond:
		return strconv.FormatFloat(float64(d)/1e3, 'f', 0, 64) + " us"
	case abs < 100*time.Millisecond:
		return strconv.FormatFloat(float64(d)/1e6, 'f', 1, 64) + " ms"
	case abs < time.Second:
		return strconv.FormatFloat(float64(d)/1e6, 'f', 0, 64) + " ms"
	case abs < 100*time.Second:
		return strconv.FormatFloat(d.Seconds(), 'f', 2, 64) + " s"
	}
	return d.Round(time.Second).String()
}

// Size formats a size in bytes with two or three digits.
func Size(n int64) string {
	v, unit := float64(n), "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if math.Abs(v) < 1000 {
			break
		}
		v, unit = v/1000, next
	}
	if math.Abs(v) < 10 && unit != "B" {
		return fmt.Sprintf("%.1f %s", v, unit)
	}
	return fmt.Sprintf("%.0f %s", v, unit)
}

// Seconds formats a time of the run in seconds.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// VerdictLabel returns a verdict as the property table shows it, in capitals if it needs attention.
func VerdictLabel(v check.Validity) string {
	switch v {
	case check.Invalid, check.Unknown:
		return strings.ToUpper(v.String())
	}
	return v.String()
}

// Plural returns singular if n is 1, and otherwise singular with an "s" appended.
func Plural(n int, singular string) string {
	if n == 1 {
		return singular
	}
	return singular + "s"
}

// FormatNonZero formats n, or returns "" if n is 0.
func FormatNonZero(n int, format string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(format, n)
}

// Prefixed returns text after prefix, or "" if text is empty.
func Prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

// List joins names with commas.
func List(names []string) string { return strings.Join(names, ", ") }

// ListFirst joins up to limit names and counts the rest, as in "a, b and 3 more".
func ListFirst(names []string, limit int) string {
	if more := len(names) - limit; more > 0 {
		return fmt.Sprintf("%s and %d more", List(names[:limit]), more)
	}
	return List(names)
}
