package runreport

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

const (
	// timelineRows is the number of operations on a terminal's timeline, so that the report fits on a
	// screen.
	timelineRows = 24
	// maxOperationWidth is the maximum width of an operation's name next to its bar.
	maxOperationWidth = 30
)

// timeline draws the timeline around a violation. Operations are bars, in the order in which they
// started, and at most limit of them are drawn. The leaders and the faults are drawn below them.
func (t *textWriter) timeline(m *Moment, violation finding, r *Report, limit int) {
	from, to := m.initialView()
	rows, omitted := m.rows(from, to, limit)
	a := &axis{from: from, to: max(to, from+1)}
	opWidth := len("operation")
	for _, c := range rows {
		opWidth = max(opWidth, min(len(render.ForTerminal(c.Text)), maxOperationWidth))
	}
	headings := fmt.Sprintf("  %-4s %-5s %-*s ", "proc", "node", opWidth, "operation")
	a.columns = max(t.timelineWidth-len(headings)-1, 12)
	t.line("")
	keys := "all keys"
	if m.Key != "" {
		keys = "key " + render.ForTerminal(m.Key)
	}
	t.linef("  Operations on %s, %s s to %s s", keys, render.Seconds(from), render.Seconds(to))
	legend := "  > evidence"
	if slices.ContainsFunc(rows, violation.isWrongCall) {
		legend += "   ! wrong"
	}
	t.line(legend + "   | [==] ok   x [xx] fail: did not happen   [??? info: may have happened")
	t.line(headings + a.ticks())
	for _, c := range rows {
		mark := " "
		if violation.isWrongCall(c) {
			mark = t.colorize(failure.Invalid, "!")
		} else if c.Evidence {
			mark = ">"
		}
		text := render.ForTerminal(c.Text)
		if len(text) > opWidth {
			text = text[:opWidth-3] + "..."
		}
		row := fmt.Sprintf("%s %-4s %-5s %-*s ",
			mark, c.Process, render.ForTerminal(c.Node), opWidth, text)
		t.line(row + a.callBar(c))
	}
	if omitted > 0 {
		t.linef("  and %d other operations in this period", omitted)
	}
	writePeriod := func(name string, from, to time.Duration, fill byte) {
		if name = render.ForTerminal(name); len(name) > len(headings)-3 {
			name = name[:len(headings)-6] + "..."
		}
		t.linef("  %-*s%s", len(headings)-2, name, a.bar(from, to, fill))
	}
	for _, l := range r.Leaders {
		if l.From <= to && l.To >= from {
			writePeriod(l.Node+" leads"+inGroupAndTerm(l), l.From, l.To, '-')
		}
	}
	for _, f := range r.Faults {
		if f.From <= to && f.To >= from && f.Outcome != Skipped {
			writePeriod(f.Name+" "+render.List(f.Nodes), f.From, f.To, '#')
		}
	}
}

// rows returns the operations to draw, in the order in which they started. It selects the evidence
// first, and then the nearest operations on the same key, up to limit. omitted is the number of
// operations left out.
func (m *Moment) rows(from, to time.Duration, limit int) (rows []Call, omitted int) {
	omitted = m.Cut
	for _, c := range m.Calls {
		switch {
		case c.Evidence:
			rows = append(rows, c)
		case c.To < from || c.From > to:
		case m.Key != "" && c.Key != m.Key:
			omitted++
		default:
			rows = append(rows, c)
		}
	}
	first, last := m.Evidence()
	shown := mostRelevant(rows, limit, func(c Call) (rank int, distance time.Duration) {
		if c.Evidence {
			return 0, 0
		}
		return 1, max(first-c.To, c.From-last, 0)
	})
	return shown, omitted + len(rows) - len(shown)
}

// axis maps times to columns.
type axis struct {
	from, to time.Duration
	columns  int
}

func (a *axis) column(at time.Duration) int {
	return int(int64(at-a.from) * int64(a.columns) / int64(a.to-a.from))
}

// bar returns a bar of fill characters between two times, indented to its position on the axis. The
// bars of operations ('=' for ok, 'x' for fail, '?' for info) are enclosed in brackets, except on a
// side where the operation continues beyond the axis.
func (a *axis) bar(from, to time.Duration, fill byte) string {
	first, last := a.column(from), a.column(to)
	left, right := max(first, 0), min(last, a.columns-1)
	b := []byte(strings.Repeat(string(fill), max(right-left+1, 1)))
	hasBrackets := len(b) > 1 && strings.Contains("=x?", string(fill)) // only for operations
	if fill == 'x' && len(b) == 2 {
		hasBrackets = false // "[]" would look like a successful operation
	}
	if fill == '=' && len(b) == 1 {
		b[0] = '|'
	}
	if hasBrackets && first >= 0 {
		b[0] = '['
	}
	if hasBrackets && fill != '?' && last < a.columns {
		b[len(b)-1] = ']'
	}
	return strings.Repeat(" ", left) + string(b)
}

func (a *axis) callBar(c Call) string {
	switch c.Outcome {
	case history.Ok:
		return a.bar(c.From, c.To, '=')
	case history.Fail:
		return a.bar(c.From, c.To, 'x')
	}
	return a.bar(c.From, a.to, '?')
}

// ticks returns the line of time labels above the bars.
func (a *axis) ticks() string {
	columns := time.Duration(a.columns)
	step := roundUp((10*(a.to-a.from) + columns - 1) / columns) // a label takes ten columns
	line := []byte(strings.Repeat(" ", a.columns+12))
	for at := (a.from + step - 1) / step * step; at <= a.to; at += step {
		label := "'" + fmt.Sprintf("%.*f", decimals(step), at.Seconds())
		if col := a.column(at); col+len(label) <= a.columns {
			copy(line[col:], label)
		}
	}
	return strings.TrimRight(string(line), " ")
}
