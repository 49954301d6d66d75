package runreport

import (
	"bytes"
	"cmp"
	"iter"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// logRank says how likely a line is to lead to the cause, the most likely first.
type logRank int

const (
	inAlarm      logRank = iota
	cited                // a line with a number that the finding names
	newWarning           // a warning that has not appeared before
	newOrWarning         // a warning, or a line that has not appeared before
	routine
)

const (
	// alarmLines is how many lines of an alarm's report are kept together.
	alarmLines = 14
	// maxCommonLines bounds the routine lines, and the lines with each number of the finding. They
	// would bury the others.
	maxCommonLines = 10
	// maxShapes bounds the kinds of line that are remembered.
	maxShapes = 100_000
)

var (
	// warning matches the words with which logs report trouble.
	warning = regexp.MustCompile(`(?i)\b(warn(ing)?|error|fatal|panic|fail(ed|ure)?|cannot|unable)\b`)
	// wholeNumber matches a number that is large enough to be an index or a value, and not a part of
	// a time, a name or an address.
	wholeNumber = regexp.MustCompile(`(?:^|[^\w.])(\d{3,})(?:$|[^\w.]|\.$|\.\s)`)
)

// lineChooser chooses among the lines of all nodes in a period. Of the lines of a node that differ
// only in words with digits, it keeps the first and the last.
type lineChooser struct {
	period timeline.Interval
	// usualUntil is the end of the time whose lines count as usual: the start of the period, or if
	// that is later, the first fault or else the end of the boot.
	usualUntil time.Duration
	patterns   *alarm.Set
	numbers    []string       // that the finding names
	quoted     map[string]int // by node, the number of the line that the finding quotes

	usual map[uint64]bool // by shape
	lines []logLine
	total int // how many lines there were in the period
}

// lineKind is the same for the lines that count as alike.
type lineKind struct {
	shape  uint64
	number int // the result of [lineChooser.numberIn]
}

// numbersOf returns the first few whole numbers in the evidence of a finding: its log line, or its
// operations. Other findings, such as those about traces, have their indexes only in the text.
func (r *Report) numbersOf(f finding) (numbers []string) {
	const most = 6
	text := quoteOf(f).Line
	if f.Exit != nil && text == "" && len(f.Exit.Lines) > 0 {
		text = f.Exit.Lines[len(f.Exit.Lines)-1]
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

// add adds the lines of a node.
func (c *lineChooser) add(node string, lines iter.Seq2[time.Duration, []byte]) {
	type kept struct{ count, last int } // last is a position in c.lines
	groups, alarms, inReport := map[lineKind]kept{}, c.patterns.Stream(), alarmLines
	number := 0
	for at, line := range lines {
		number++
		if at > c.period.To {
			return
		}
		shape := shapeOf(line)
		if at < c.usualUntil && len(c.usual) < maxShapes {
			c.usual[shape] = true
		}
		if at < c.period.From || len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		c.total++
		key := lineKind{shape, c.numberIn(line)}
		g, quoted := groups[key], number == c.quoted[node]
		if inReport++; alarms.Next(line).Pattern != nil && g.count == 0 || quoted {
			inReport = 0
		}
		l := logLine{Time: at, Node: node, lineKind: key, position: c.total, rank: routine,
			Text: string(alarm.WithoutTime(line[:min(len(line), 8*maxLogLine)])), inReport: inReport,
			quoted: quoted}
		if inReport < alarmLines {
			l.rank = inAlarm
		} else if key.number >= 0 {
			l.rank = cited
		}
		switch {
		case g.count >= 2 && l.rank != inAlarm && c.lines[g.last].rank != inAlarm:
			l.Similar = c.lines[g.last].Similar + 1
			c.lines[g.last] = l
		case len(c.lines) < maxShapes:
			g.last, c.lines = len(c.lines), append(c.lines, l)
		default:
			continue
		}
		groups[key] = kept{g.count + 1, g.last}
	}
}

// numberIn returns the position of the first of c.numbers that a line has, or -1.
func (c *lineChooser) numberIn(line []byte) int {
	if bytes.HasPrefix(line, []byte(tracePrefix)) { // the number of an event is no index
		_, line, _ = bytes.Cut(line, []byte(","))
	}
	return slices.IndexFunc(c.numbers, func(number string) bool {
		return bytes.Contains(line, []byte(number)) &&
			slices.ContainsFunc(wholeNumber.FindAllSubmatch(line, -1), func(m [][]byte) bool {
				return string(m[1]) == number
			})
	})
}

// chosen returns the lines, the most relevant first. Within a rank, the line that is nearer by
// distance comes first.
func (c *lineChooser) chosen(nearer func(a, b logLine) int) []logLine {
	for i := range c.lines {
		switch l := &c.lines[i]; {
		case l.rank != routine:
		case warning.MatchString(l.Text) && !c.usual[l.shape]:
			l.rank = newWarning
		case warning.MatchString(l.Text) && l.Time >= c.usualUntil || !c.usual[l.shape]:
			l.rank = newOrWarning
		}
	}
	slices.SortStableFunc(c.lines, func(a, b logLine) int {
		if a.rank == inAlarm && b.rank == inAlarm {
			return cmp.Compare(a.inReport, b.inReport)
		}
		return cmp.Or(cmp.Compare(a.rank, b.rank), nearer(a, b))
	})
	kept := map[int]int{} // by number; routine lines have -1
	return slices.DeleteFunc(c.lines, func(l logLine) bool {
		if l.rank != cited && l.rank != routine {
			return false
		}
		kept[l.number]++
		return kept[l.number] > maxCommonLines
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
		isDigit, isLetter := '0' <= c && c <= '9', 'a' <= c|0x20 && c|0x20 <= 'z' || c >= utf8.RuneSelf
		if isDigit || isLetter || c == '.' || c == '_' {
			word, hasDigit = (word^uint64(c))*prime, hasDigit || isDigit
			continue
		}
		if !hasDigit && word != 0 {
			hash = (hash ^ word) * prime
		}
		word, hasDigit = 0, false
	}
	return hash
}
