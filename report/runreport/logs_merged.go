package runreport

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

const (
	// The merged log begins at the last fault before the finding, but its start must precede the
	// finding by minTimeBefore to maxTimeBefore. The log ends timeAfter after the finding.
	minTimeBefore, maxTimeBefore, timeAfter = 2 * time.Second, 15 * time.Second, 500 * time.Millisecond
	// maxLogLine bounds the length of a line, in characters.
	maxLogLine = 300
)

// mergedLog interleaves the logs of all nodes around the first finding with raftcheck's own events,
// such as faults and leader changes.
type mergedLog struct {
	timeline.Interval
	// Estimated reports that the times of lines are estimates, because the run did not record when
	// the lines were received.
	Estimated  bool
	lines      []logLine     // the most relevant first
	events     []logLine     // the nearest to the finding first
	totalLines int           // how many lines the nodes logged in this time
	quoteTime  time.Duration // when the line that the finding quotes was logged, or 0
}

// logLine is a line of a node's log, or an event if Node is empty.
type logLine struct {
	Time       time.Duration
	Node, Text string
	// Similar is the number of similar lines that were omitted before this line.
	Similar int

	quoted     bool // the finding is about this line
	position   int  // orders the lines that were received at the same time
	sinceAlarm int  // the number of lines since the latest alarm of the node
	lineKind
	rank logRank
}

// mergeLogs returns the merged log for the first finding, or nil if no promise is broken.
func (r *Report) mergeLogs(dir fs.FS, h *history.History) *mergedLog {
	if dir == nil {
		return nil
	}
	at, broken := r.timeOfFailure()
	if !broken {
		return nil
	}
	m := &mergedLog{Interval: timeline.Interval{From: at.From - minTimeBefore, To: at.To + timeAfter}}
	if before := r.faultsBefore(at.From); len(before) > 0 {
		m.From = max(min(m.From, before[len(before)-1].From), at.From-maxTimeBefore)
	}
	m.From = max(m.From, 0)
	patterns, err := logalarm.Parse(h.Header.Alarms)
	if err != nil {
		return nil // the checker of node health reports it
	}
	_, nodes := h.Members()
	if len(nodes) == 0 {
		nodes = r.Run.Nodes
	}
	firstFinding := r.findings()[0]
	selector := &lineSelector{period: m.Interval, baselineEnd: m.From, alarmPatterns: patterns,
		citedNumbers:   r.numbersOf(firstFinding),
		quotedLine:     map[string]int{firstFinding.Node: quoteOf(firstFinding).Number},
		baselineShapes: map[uint64]bool{}}
	if faults := r.faultsBefore(at.To); len(faults) > 0 {
		selector.baselineEnd = max(m.From, faults[0].From)
	} else if work := timeline.Phase(h, "work"); work < at.To {
		selector.baselineEnd = max(m.From, work)
	}
	for _, node := range nodes {
		_, err := fs.Stat(dir, logtimes.Path(node))
		m.Estimated = m.Estimated || err != nil
		selector.add(node, logtimes.Lines(dir, node, r.Run.Started))
	}
	// A cause precedes its evidence, so measure distances from the start of the evidence.
	compareDistance := func(a, b logLine) int {
		return cmp.Compare((a.Time - at.From).Abs(), (b.Time - at.From).Abs())
	}
	m.lines, m.totalLines = selector.selectLines(compareDistance), selector.total
	m.events = r.events(h, m.From, m.To)
	slices.SortStableFunc(m.events, compareDistance)
	if i := slices.IndexFunc(m.lines, func(l logLine) bool { return l.quoted }); i >= 0 {
		m.quoteTime = m.lines[i].Time
	}
	return m
}

// Lines returns up to limit log lines and events, sorted by time. Events use at most a third of the
// limit.
func (m *mergedLog) Lines(limit int) []logLine {
	shown := m.untruncatedLines(limit)
	for i := range shown {
		shown[i].Text = phrase.Truncate(logrecord.Readable(shown[i].Text), maxLogLine)
	}
	return shown
}

// untruncatedLines is like [mergedLog.Lines], but does not shorten the lines to [maxLogLine].
func (m *mergedLog) untruncatedLines(limit int) []logLine {
	shown := slices.Clone(m.events[:min(len(m.events), limit/3)])
	shown = append(shown, m.lines[:min(len(m.lines), limit-len(shown))]...)
	for i := range shown {
		l := &shown[i]
		l.Text = strings.ToValidUTF8(tail.WithoutColour(l.Text), "?")
	}
	slices.SortStableFunc(shown, func(a, b logLine) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.position, b.position))
	})
	return shown
}

// Caption returns a sentence that introduces the result of [mergedLog.Lines] for the same limit.
func (m *mergedLog) Caption(limit int) string {
	shown := min(len(m.lines), limit-min(len(m.events), limit/3))
	text := fmt.Sprintf("From %s to %s the nodes logged %s", phrase.Time(m.From), phrase.Time(m.To),
		phrase.Count(m.totalLines, "line"))
	if shown < m.totalLines {
		text += fmt.Sprintf("; these are the %d most unusual", shown)
	}
	if m.Estimated && m.totalLines > 0 {
		return text + ". This run did not record when lines were received, so the times are estimates."
	}
	return text + "."
}

// String returns the line with its time and its node.
func (l logLine) String() string {
	text := fmt.Sprintf("%7.3f %-3s %s", l.Time.Seconds(), cmp.Or(l.Node, "--"), l.Text)
	if l.Similar > 0 {
		text += fmt.Sprintf("  (%d similar lines omitted before this one)", l.Similar)
	}
	return text
}

// quoteOf returns the line of a log that a finding is about, or the zero value.
func quoteOf(f finding) (quote check.LogQuote) {
	if log := f.Log; log != nil {
		return *log
	}
	return quote
}

// timeOfFailure returns the time of the first violation whose time is known, either from the
// finding or from the log line that it quotes. If no time is known, it returns the whole run.
// broken is false if no promise is broken.
func (r *Report) timeOfFailure() (at timeline.Interval, broken bool) {
	for _, f := range r.findings() {
		if !f.breaksPromise {
			break
		}
		if at, known := r.timeOf(f); known {
			return at, true
		}
		broken = true
		if at := quoteOf(f).Time; at > 0 {
			return timeline.Interval{From: at, To: at}, true
		}
	}
	return timeline.Interval{To: r.Figures.Duration}, broken
}
