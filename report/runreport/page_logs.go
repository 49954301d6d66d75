package runreport

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// logRow is a line of a log on the page, or an event if Node is empty.
type logRow struct {
	logrecord.Line
	Time, Node string
	Similar    int  // the number of similar lines that were omitted before this line
	Quoted     bool // the finding is about this line
}

// pageLog is the merged log on the page.
type pageLog struct {
	Caption string
	Nodes   []string
	Rows    []logRow
	Quoted  bool // Rows includes the line that the finding is about
}

// newPageLog returns the log around a finding, or nil if the nodes logged nothing.
func newPageLog(m *mergedLog, f finding) *pageLog {
	if m == nil || m.totalLines == 0 {
		return nil
	}
	p := &pageLog{Caption: m.Caption(maxPageLogLines)}
	quote := strings.TrimSuffix(string(logrecord.WithoutTime([]byte(quoteOf(f).Line))), "…")
	for _, l := range m.untruncatedLines(maxPageLogLines) {
		row := logRow{Line: logrecord.Line{Message: l.Text}, Time: render.Seconds(l.Time),
			Node: l.Node, Similar: l.Similar}
		if l.Node != "" {
			row.Line = logrecord.Parse(l.Text)
			// If the quoted line was not found by its line number, find it by its text.
			hasQuote := quote != "" && l.Node == f.Node && strings.Contains(l.Text, quote)
			row.Quoted = l.quoted || m.quoteTime == 0 && hasQuote
			p.Quoted = p.Quoted || row.Quoted
			p.Nodes = append(p.Nodes, l.Node)
		}
		p.Rows = append(p.Rows, row)
	}
	p.Nodes = collect.Distinct(p.Nodes)
	return p
}

var timeOfDay = regexp.MustCompile(`\d\d:\d\d:\d\d(\.\d{1,3})?`)

// Rows parses the lines of the log. The time of a row is the timestamp in its line.
func (l nodeLog) Rows() (rows []logRow) {
	for line := range strings.Lines(l.Text) {
		line = strings.TrimRight(line, "\r\n")
		text := string(logrecord.WithoutTime([]byte(line)))
		row := logRow{Line: logrecord.Parse(text), Node: l.Node}
		stamp := cmp.Or(strings.TrimSuffix(line, text), row.Timestamp)
		row.Time = cmp.Or(timeOfDay.FindString(stamp), stamp)
		rows = append(rows, row)
	}
	return rows
}

// Rows returns the lines of a quote.
func (p paragraph) Rows() []logRow { return nodeLog{Text: p.Text}.Rows() }
