package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/check"
)

// plain makes s safe for a terminal: on one line, without typographic signs, and with everything
// escaped that cannot be printed. Letters of all languages stay. Values come from the tested system
// and cannot be trusted.
func plain(s string) string {
	s = strings.NewReplacer("→", "->", "…", "...", "–", "-", "×", "x", "’", "'", "≥", ">=",
		"≤", "<=", "·", "-", "✓", ".", "✗", "X", "\n", " ", "\t", " ").Replace(s)
	odd := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	if strings.ContainsFunc(s, odd) {
		q := strconv.Quote(s)
		return strings.ReplaceAll(q[1:len(q)-1], `\"`, `"`)
	}
	return s
}

// copyable returns a command or a path for copying. It keeps letters of all languages.
func copyable(command string) string {
	if strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return plain(command)
	}
	return command
}

// wrap breaks s between words into lines of at most width characters. Longer words get a line of
// their own.
func wrap(s string, width int) []string {
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(s) {
		if line != "" && len(line)+1+len(word) > width {
			lines = append(lines, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	if line != "" {
		lines = append(lines, line)
	}
	return lines
}

// sentences splits s into sentences, which are shown on separate lines: a sequence of events is
// easier to read that way.
func sentences(s string) (all []string) {
	for line := range strings.Lines(s) {
		line = strings.TrimSpace(line)
		for at := 0; at+2 < len(line); at++ {
			if strings.HasPrefix(line[at:], ". ") && (line[at+2] < 'a' || line[at+2] > 'z') {
				all = append(all, line[:at+1])
				line, at = line[at+2:], 0
			}
		}
		if line != "" {
			all = append(all, line)
		}
	}
	return all
}

// withoutQuote removes the lines that a text quotes at its end, and the sentence that introduces
// them. A narrow column has no room for a log or a stack trace.
func withoutQuote(s string) string {
	before, _, quotes := strings.Cut(s, ":\n")
	if end := strings.LastIndex(before, ". "); quotes && end >= 0 {
		return before[:end+1]
	}
	return s
}

// human formats a duration with three digits and a suitable unit.
func human(d time.Duration) string {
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

// size formats a size in bytes with two or three digits.
func size(n int64) string {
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

// clock formats a time of the run in seconds.
func clock(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// Word returns a verdict as the property table shows it, in capitals if it needs attention.
func Word(v check.Validity) string {
	switch v {
	case check.Invalid, check.Unknown:
		return strings.ToUpper(v.String())
	}
	return v.String()
}

// why returns the reasons of the verdict: a line for each promise that decided it, the nearest to
// the cause first, or else the overall reason.
func (r *Report) why() []string {
	switch r.outcome() {
	case RunFailed:
		return []string{r.Failure}
	case RunValid:
		return []string{cmp.Or(r.Why,
			"Every promise that could be observed was put to the test and kept.")}
	}
	var all []string
	for _, res := range byCause(r.Properties) {
		if res.Validity == r.Verdict {
			all = append(all, name(res)+": "+cmp.Or(res.Reason, res.Summary))
		}
	}
	if len(all) == 0 && r.Why != "" {
		all = append(all, r.Why)
	}
	return all
}

// about describes the run in one line.
func (r *Report) about() string {
	if r.Run.Workload == "" && r.Run.System == "" && r.Run.ID != "" {
		return r.Run.ID // a history of another tool
	}
	work := "%d s of work"
	if len(r.Faults) > 0 {
		work += " under faults"
	}
	parts := []string{
		strings.TrimSpace(r.Run.Workload + prefixed(" on ", r.Run.System)),
		count(len(r.Run.Nodes), "%d "+plural(len(r.Run.Nodes), "node")),
		count(int(r.Run.TimeLimit/time.Second), work), fmt.Sprintf("seed %d", r.Run.Seed),
	}
	return list(slices.DeleteFunc(parts, func(s string) bool { return s == "" }))
}

func plural(n int, one string) string {
	if n == 1 {
		return one
	}
	return one + "s"
}

func count(n int, format string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(format, n)
}

// prefixed returns text after prefix, or "" if text is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

func list(names []string) string { return strings.Join(names, ", ") }

// few lists the first names, and the number of the others.
func few(names []string, most int) string {
	if more := len(names) - most; more > 0 {
		return fmt.Sprintf("%s and %d more", list(names[:most]), more)
	}
	return list(names)
}

// entry returns the element of all that is has, after adding fresh if there is none.
func entry[T any](all *[]T, fresh T, is func(T) bool) *T {
	i := slices.IndexFunc(*all, is)
	if i < 0 {
		i = len(*all)
		*all = append(*all, fresh)
	}
	return &(*all)[i]
}

// addNew appends x to all, unless it is there already.
func addNew[T comparable](all []T, x T) []T {
	if slices.Contains(all, x) {
		return all
	}
	return append(all, x)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
