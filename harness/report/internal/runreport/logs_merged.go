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
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/tail"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

const (
	// The merged log begins with the last fault before the finding, but at least leastLead and at
	// most mostLead before it. It ends logTrail after the finding.
	leastLead, mostLead, logTrail = 2 * time.Second, 15 * time.Second, 500 * time.Millisecond
	// maxLogLine bounds the length of a line, in characters.
	maxLogLine = 300
)

// mergedLog is what all nodes logged around the first finding, and what raftcheck did and saw
// meanwhile.
type mergedLog struct {
	timeline.Interval
	// Estimated says that the run did not record when the lines were received.
	Estimated bool
	lines     []logLine     // the most relevant first
	events    []logLine     // the nearest to the finding first
	total     int           // how many lines the nodes logged in this time
	quoted    time.Duration // when the line that the finding quotes was logged, or 0
}

// logLine is a line of a node's log, or an event if Node is empty.
type logLine struct {
	Time       time.Duration
	Node, Text string
	// Similar is the number of lines like this one that were left out since the first such line.
	Similar int

	quoted   bool // the finding is about this line
	position int  // orders the lines that were received at the same time
	inReport int  // the number of lines since the latest alarm of the node
	lineKind
	rank logRank
}

// mergeLogs returns the merged log for the first finding, or nil if no promise is broken.
func (r *Report) mergeLogs(dir fs.FS, h *history.History) *mergedLog {
	if dir == nil {
		return nil
	}
	at, broken := r.timeOfFailure(dir)
	if !broken {
		return nil
	}
	m := &mergedLog{Interval: timeline.Interval{From: at.From - leastLead, To: at.To + logTrail}}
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
	found := r.findings()[0]
	c := &lineChooser{period: m.Interval, usualUntil: m.From, patterns: patterns,
		numbers: r.numbersOf(found), quoted: map[string]int{found.Node: quoteOf(found).Number},
		usual: map[uint64]bool{}}
	if faults := r.faultsBefore(at.To); len(faults) > 0 {
		c.usualUntil = max(m.From, faults[0].From)
	} else if work := timeline.Phase(h, "work"); work < at.To {
		c.usualUntil = max(m.From, work)
	}
	for _, node := range nodes {
		_, err := fs.Stat(dir, timesPath(node))
		m.Estimated = m.Estimated || err != nil
		c.add(node, r.timedLines(dir, node))
	}
	// Trouble begins before the evidence, so a line counts by its distance from the start.
	nearer := func(a, b logLine) int {
		return cmp.Compare((a.Time - at.From).Abs(), (b.Time - at.From).Abs())
	}
	m.lines, m.total, m.events = c.chosen(nearer), c.total, r.events(h, m.From, m.To)
	slices.SortStableFunc(m.events, nearer)
	if i := slices.IndexFunc(m.lines, func(l logLine) bool { return l.quoted }); i >= 0 {
		m.quoted = m.lines[i].Time
	}
	return m
}

// Lines returns up to most lines and events, in the order of their times. Events take up to a
// third of the room.
func (m *mergedLog) Lines(most int) []logLine {
	shown := m.wholeLines(most)
	for i := range shown {
		shown[i].Text = phrase.Truncate(readableLogLine(shown[i].Text), maxLogLine)
	}
	return shown
}

// wholeLines is like [mergedLog.Lines], but does not shorten the lines to [maxLogLine].
func (m *mergedLog) wholeLines(most int) []logLine {
	shown := slices.Clone(m.events[:min(len(m.events), most/3)])
	shown = append(shown, m.lines[:min(len(m.lines), most-len(shown))]...)
	for i := range shown {
		l := &shown[i]
		l.Text = strings.ToValidUTF8(tail.WithoutColour(l.Text), "?")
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
		text += fmt.Sprintf("; these are the %d most unusual", shown)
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
		text += fmt.Sprintf("  (%d similar lines omitted before this one)", l.Similar)
	}
	return text
}

// quoteOf returns the line of a log that a finding is about, or the zero value.
func quoteOf(f finding) (quote check.LogQuote) {
	if log := failure.WithFields(f.Finding).Log; log != nil {
		return *log
	}
	return quote
}

// timeOfFailure returns the time of the first finding that has a time, or the whole run if no
// finding has. It returns false if no promise is broken.
func (r *Report) timeOfFailure(dir fs.FS) (at timeline.Interval, broken bool) {
	for _, f := range r.findings() {
		if !f.broken {
			break
		}
		if at, known := r.timeOf(f); known {
			return at, true
		}
		broken = true
		if left := quoteOf(f).Number; left > 0 {
			for at := range r.timedLines(dir, f.Node) {
				if left--; left == 0 {
					return timeline.Interval{From: at, To: at}, true
				}
			}
		}
	}
	return timeline.Interval{To: r.Figures.Duration}, broken
}
