package runreport

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/phrase"
	"github.com/raftcheck/raftcheck/internal/tail"
)

const (
	// The merged log begins with the last fault before the finding, but at least leastLead and at
	// most mostLead before it. It ends logTrail after the finding.
	leastLead, mostLead, logTrail = 2 * time.Second, 15 * time.Second, 500 * time.Millisecond
	// maxLogLine bounds the length of a line, in characters.
	maxLogLine = 300
	// alarmLines is how many lines of an alarm's report are kept together.
	alarmLines = 14
	// maxShapes bounds the kinds of line that are remembered.
	maxShapes = 100_000
)

// mergedLog is what all nodes logged around the first finding, and what raftcheck did and saw
// meanwhile. Of the lines of a node that differ only in numbers, it has the first and the last.
type mergedLog struct {
	From, To time.Duration
	// Estimated says that the run did not record when the lines were received.
	Estimated bool
	lines     []logLine // the most telling first
	events    []logLine // the nearest to the finding first
	total     int       // how many lines the nodes logged in this time
}

// logLine is a line of a node's log, or an event if Node is empty.
type logLine struct {
	Time       time.Duration
	Node, Text string
	// Similar is the number of lines like this one that were left out since the first such line.
	Similar int

	position int // orders the lines that were received at the same time
	inReport int // the number of lines since the latest alarm of the node
	shape    uint64
	rank     logRank
}

// logRank says how likely a line is to lead to the cause, the most likely first.
type logRank int

const (
	inAlarm      logRank = iota
	newWarning           // a warning like none before the merged log begins
	newOrWarning         // a warning, or a line like none before
	routine
)

// warning matches the words with which logs report trouble.
var warning = regexp.MustCompile(
	`(?i)\b(warn(ing)?|error|fatal|panic|fail(ed|ure)?|cannot|unable)\b`)

// mergeLogs returns the merged log for the first finding, or nil if no promise is broken.
func (r *Report) mergeLogs(dir fs.FS, h *history.History) *mergedLog {
	at, known := r.timeOfFailure(dir)
	if dir == nil || !known {
		return nil
	}
	m := &mergedLog{From: at.From - leastLead, To: at.To + logTrail}
	if before := r.faultsBefore(at.From); len(before) > 0 {
		m.From = max(min(m.From, before[len(before)-1].From), at.From-mostLead)
	}
	m.From = max(m.From, 0)
	patterns, err := alarm.Parse(h.Header.Alarms)
	if err != nil {
		return nil // the checker of node health reports it
	}
	_, nodes := h.Members()
	if len(nodes) == 0 {
		nodes = r.Run.Nodes
	}
	usual := map[uint64]bool{}
	for _, node := range nodes {
		_, err := fs.Stat(dir, timesPath(node))
		m.Estimated = m.Estimated || err != nil
		m.add(node, r.timedLines(dir, node), patterns.Stream(), usual)
	}
	for i := range m.lines {
		if l := &m.lines[i]; l.rank != inAlarm {
			l.rank = rankOf(l.Text, usual[l.shape])
		}
	}
	// Trouble begins before the evidence, so a line counts by its distance from the start.
	distance := func(l logLine) time.Duration { return (l.Time - at.From).Abs() }
	slices.SortStableFunc(m.lines, func(a, b logLine) int {
		if a.rank == inAlarm && b.rank == inAlarm {
			return cmp.Compare(a.inReport, b.inReport)
		}
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(distance(a), distance(b)))
	})
	m.events = r.events(h, m.From, m.To)
	slices.SortStableFunc(m.events, func(a, b logLine) int {
		return cmp.Compare(distance(a), distance(b))
	})
	return m
}

func rankOf(text string, isUsual bool) logRank {
	switch warns := warning.MatchString(text); {
	case warns && !isUsual:
		return newWarning
	case warns || !isUsual:
		return newOrWarning
	}
	return routine
}

// add adds the lines of a node, and notes in usual the shapes of its earlier lines.
func (m *mergedLog) add(node string, lines iter.Seq2[time.Duration, []byte], alarms *alarm.Stream,
	usual map[uint64]bool,
) {
	type kept struct{ count, last int } // last is the position in m.lines
	groups, inReport := map[uint64]kept{}, alarmLines
	for at, line := range lines {
		if at > m.To {
			return
		}
		shape := shapeOf(line)
		if at < m.From && len(usual) < maxShapes {
			usual[shape] = true
		}
		if at < m.From || len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		m.total++
		g := groups[shape]
		if inReport++; alarms.Next(line).Pattern != nil && g.count == 0 {
			inReport = 0
		}
		line = alarm.WithoutTime(line[:min(len(line), 8*maxLogLine)])
		l := logLine{Time: at, Node: node, Text: string(line), shape: shape, position: m.total,
			rank: routine, inReport: inReport}
		if inReport < alarmLines {
			l.rank = inAlarm
		}
		switch {
		case g.count >= 2 && l.rank != inAlarm && m.lines[g.last].rank != inAlarm:
			l.Similar = m.lines[g.last].Similar + 1
			m.lines[g.last] = l
		case len(m.lines) < maxShapes:
			g.last, m.lines = len(m.lines), append(m.lines, l)
		default:
			continue
		}
		groups[shape] = kept{g.count + 1, g.last}
	}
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

// Lines returns at most so many lines and events, in the order of their times. Events take up to a
// third of the room.
func (m *mergedLog) Lines(most int) []logLine {
	shown := slices.Clone(m.events[:min(len(m.events), most/3)])
	shown = append(shown, m.lines[:min(len(m.lines), most-len(shown))]...)
	for i := range shown {
		l := &shown[i]
		l.Text = phrase.Truncate(strings.ToValidUTF8(tail.WithoutColour(l.Text), "?"), maxLogLine)
	}
	slices.SortStableFunc(shown, func(a, b logLine) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.position, b.position))
	})
	return shown
}

// Caption says what [mergedLog.Lines] returns.
func (m *mergedLog) Caption(most int) string {
	shown := min(len(m.lines), most-min(len(m.events), most/3))
	text := fmt.Sprintf("From %s to %s the nodes logged %s", phrase.Time(m.From), phrase.Time(m.To),
		phrase.Count(m.total, "line"))
	if shown < m.total {
		text += fmt.Sprintf("; these are %d, chosen for being alarms, warnings or new", shown)
	}
	if m.Estimated && m.total > 0 {
		return text + ". This run did not record when lines were received, so the times are estimates."
	}
	return text + "."
}

// String returns the line with its time and its node.
func (l logLine) String() string {
	text := fmt.Sprintf("%7.3f %-3s %s", l.Time.Seconds(), cmp.Or(l.Node, "--"), l.Text)
	if l.Similar > 0 {
		text += fmt.Sprintf("  (after %d more like it)", l.Similar)
	}
	return text
}

// lineNumber matches the text of a finding that quotes a line of a log.
var lineNumber = regexp.MustCompile(`^\S+ printed in line (\d+) of its log`)

// timeOfFailure returns the time of the first finding that has a time, or the whole run if no
// finding has. It returns false if no promise is broken.
func (r *Report) timeOfFailure(dir fs.FS) (at timeline.Stretch, broken bool) {
	for _, f := range r.findings() {
		if !f.broken {
			break
		}
		if at, known := r.timeOf(f); known {
			return at, true
		}
		broken = true
		if m := lineNumber.FindStringSubmatch(f.Text); m != nil && dir != nil {
			left, _ := strconv.Atoi(m[1])
			for at := range r.timedLines(dir, f.Node) {
				if left--; left == 0 {
					return timeline.Stretch{From: at, To: at}, true
				}
			}
		}
	}
	return timeline.Stretch{To: r.Figures.Duration}, broken
}
