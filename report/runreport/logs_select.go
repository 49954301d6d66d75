package runreport

import (
	"bytes"
	"cmp"
	"iter"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// logRank says how likely a log line is to reveal the cause of a finding. A lower rank is more
// likely.
type logRank int

const (
	rankAlarm        logRank = iota // an alarm, such as a panic, or a line just after it
	rankCitedNumber                 // a line with a number that the finding names
	rankNewWarning                  // a warning that has not appeared before
	rankNewOrWarning                // a new line, or a known warning after the baseline
	rankRoutine
)

const (
	// alarmLines is how many consecutive lines are kept from the start of an alarm, so that a stack
	// trace stays together. An alarm is a line that matches one of the system's alarm patterns.
	alarmLines = 14
	// maxCommonLines limits the routine lines, and the lines for each cited number. Without a limit,
	// these frequent lines would crowd out the other lines.
	maxCommonLines = 10
	// maxShapes limits the shapes and the candidate lines that are held in memory.
	maxShapes = 100_000
)

var (
	// warningPattern matches the words with which logs report trouble.
	warningPattern = regexp.MustCompile(
		`(?i)\b(warn(ing)?|error|fatal|panic|fail(ed|ure)?|cannot|unable)\b`)
	// wholeNumber matches a number that is large enough to be an index or a value, and not a part of
	// a time, a name or an address.
	wholeNumber = regexp.MustCompile(`(?:^|[^\w.])(\d{3,})(?:$|[^\w.]|\.$|\.\s)`)
)

// lineSelector selects the most relevant lines that the nodes logged in a period. Lines that differ
// only in words with digits have the same shape; see [shapeOf]. If a node repeats a shape, only the
// first and the last such line are kept, unless the lines belong to an alarm.
type lineSelector struct {
	period timeline.Interval
	// baselineEnd is the end of normal operation: a line counts as new if no line with its shape was
	// logged before this time. It is the time of the first fault, or the start of the workload if
	// there was no fault, but never earlier than period.From.
	baselineEnd   time.Duration
	alarmPatterns *logalarm.Set
	citedNumbers  []string       // the indexes and values that the finding mentions
	quotedLine    map[string]int // by node, the number of the line that the finding quotes

	baselineShapes map[uint64]bool // the shapes that were logged before baselineEnd
	lines          []logLine       // the candidates so far
	total          int             // how many lines there were in the period
}

// lineKind is the key by which similar lines are grouped.
type lineKind struct {
	shape      uint64
	citedIndex int // the result of [lineSelector.citedNumberIn]
}

// numbersOf returns the first few whole numbers in the evidence of a finding: its log line and its
// operations. Without such evidence it uses the text of the finding, except for exits and outages.
// Findings about traces, for example, name their indexes only there.
func (r *Report) numbersOf(f finding) (numbers []string) {
	const most = 6
	text := quoteOf(f).Line
	if f.Exit != nil && text == "" {
		text = (*cause.Exit)(f.Exit).LastLine()
	}
	for _, c := range slices.Backward(r.proofOf(f)) {
		text += "; " + c.Text
	}
	if text == "" && f.Exit == nil && f.Outage == nil {
		text = f.Text
	}
	for _, m := range wholeNumber.FindAllStringSubmatch(text, -1) {
		if len(numbers) < most {
			numbers = collect.AppendUnique(numbers, m[1])
		}
	}
	return numbers
}

// add reads the log of a node. It records the shapes of the baseline, and adds the lines within the
// period to the candidates.
func (s *lineSelector) add(node string, lines iter.Seq2[time.Duration, []byte]) {
	type kept struct{ count, last int } // last is a position in s.lines
	groups := map[lineKind]kept{}
	alarms := s.alarmPatterns.Stream()
	sinceAlarm := alarmLines // as if the last alarm were too far back to matter
	lineNumber := 0
	for at, line := range lines {
		lineNumber++
		if at > s.period.To {
			return
		}
		shape := shapeOf(line)
		if at < s.baselineEnd && len(s.baselineShapes) < maxShapes {
			s.baselineShapes[shape] = true
		}
		if at < s.period.From || len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		s.total++
		key := lineKind{shape, s.citedNumberIn(line)}
		g := groups[key]
		quoted := lineNumber == s.quotedLine[node]
		found := alarms.Next(line)
		isAlarm := slices.ContainsFunc(found, func(a logalarm.Alarm) bool { return !a.Amends })
		isNewAlarm := isAlarm && g.count == 0
		sinceAlarm++
		if isNewAlarm || quoted {
			sinceAlarm = 0
		}
		l := logLine{Time: at, Node: node, lineKind: key, position: s.total, rank: rankRoutine,
			Text: string(logrecord.WithoutTime(line[:min(len(line), 8*maxLogLine)])), sinceAlarm: sinceAlarm,
			quoted: quoted}
		if sinceAlarm < alarmLines {
			l.rank = rankAlarm
		} else if key.citedIndex >= 0 {
			l.rank = rankCitedNumber
		}
		switch {
		case g.count >= 2 && l.rank != rankAlarm && s.lines[g.last].rank != rankAlarm:
			// The group already has a first and a last line. This line replaces the last line.
			l.Similar = s.lines[g.last].Similar + 1
			s.lines[g.last] = l
		case len(s.lines) < maxShapes:
			g.last = len(s.lines)
			s.lines = append(s.lines, l)
		default:
			continue
		}
		groups[key] = kept{g.count + 1, g.last}
	}
}

// citedNumberIn returns the index of the first of s.citedNumbers that occurs in line, or -1.
func (s *lineSelector) citedNumberIn(line []byte) int {
	// Skip the sequence number of a trace event, which could equal a cited number by chance.
	if bytes.HasPrefix(line, []byte(raftevent.TracePrefix)) {
		_, line, _ = bytes.Cut(line, []byte(","))
	}
	return slices.IndexFunc(s.citedNumbers, func(number string) bool {
		return bytes.Contains(line, []byte(number)) &&
			slices.ContainsFunc(wholeNumber.FindAllSubmatch(line, -1), func(m [][]byte) bool {
				return string(m[1]) == number
			})
	})
}

// selectLines returns the candidates, sorted by rank and limited by [maxCommonLines].
// compareDistance orders the lines of one rank by their distance in time from the finding.
func (s *lineSelector) selectLines(compareDistance func(a, b logLine) int) []logLine {
	for i := range s.lines {
		l := &s.lines[i]
		if l.rank != rankRoutine {
			continue
		}
		isNew, isWarning := !s.baselineShapes[l.shape], warningPattern.MatchString(l.Text)
		switch {
		case isNew && isWarning:
			l.rank = rankNewWarning
		case isNew, isWarning && l.Time >= s.baselineEnd:
			l.rank = rankNewOrWarning
		}
	}
	slices.SortStableFunc(s.lines, func(a, b logLine) int {
		if a.rank == rankAlarm && b.rank == rankAlarm {
			return cmp.Compare(a.sinceAlarm, b.sinceAlarm)
		}
		return cmp.Or(cmp.Compare(a.rank, b.rank), compareDistance(a, b))
	})
	kept := map[int]int{} // lines per citedIndex, which is -1 for routine lines
	return slices.DeleteFunc(s.lines, func(l logLine) bool {
		if l.rank != rankCitedNumber && l.rank != rankRoutine {
			return false
		}
		kept[l.citedIndex]++
		return kept[l.citedIndex] > maxCommonLines
	})
}

// shapeOf returns a hash of a line without the words that have digits: times, addresses, indexes
// and IDs. It is called for every line of every log, so it uses no regular expression.
func shapeOf(line []byte) (hash uint64) {
	const prime = 1099511628211 // of FNV-1a
	var word uint64
	hasDigit := false
	for i := 0; i <= len(line); i++ {
		c := byte(' ')
		if i < len(line) {
			c = line[i]
		}
		isDigit := '0' <= c && c <= '9'
		isLetter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c >= utf8.RuneSelf
		if isDigit || isLetter || c == '.' || c == '_' {
			word = (word ^ uint64(c)) * prime
			hasDigit = hasDigit || isDigit
			continue
		}
		if !hasDigit && word != 0 {
			hash = (hash ^ word) * prime
		}
		word, hasDigit = 0, false
	}
	return hash
}
