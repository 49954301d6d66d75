package runreport

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

const (
	// timelineRows is the number of operations on a terminal's timeline, so that the report fits on a
	// screen.
	timelineRows = 24
	// maxOperationWidth is the maximum width of an operation's name next to its bar.
	maxOperationWidth = 30
)

// moment draws the timeline around a violation. Operations are bars, in the order in which they
// started, and most limits their number. The leaders and the faults are drawn below them.
func (t *textWriter) moment(m *Moment, of finding, r *Report, most int) {
	from, to := m.focus()
	rows, others := m.rows(from, to, most)
	a := &axis{from: from, to: max(to, from+1)}
	wide := len("operation")
	for _, c := range rows {
		wide = max(wide, min(len(render.Plain(c.Text)), maxOperationWidth))
	}
	names := fmt.Sprintf("  %-4s %-5s %-*s ", "proc", "node", wide, "operation")
	a.wide = max(t.width-len(names)-1, 12)
	t.line("")
	what := "all keys"
	if m.Key != "" {
		what = "key " + render.Plain(m.Key)
	}
	t.linef("  Operations on %s, %s s to %s s", what, render.Seconds(from), render.Seconds(to))
	marks := "  > evidence"
	if slices.ContainsFunc(rows, of.blames) {
		marks += "   ! wrong"
	}
	t.line(marks + "   | [==] ok   x [xx] fail: did not happen   [??? info: may have happened")
	t.line(names + a.ticks())
	for _, c := range rows {
		mark := " "
		if of.blames(c) {
			mark = t.paint(failure.Invalid, "!")
		} else if c.Evidence {
			mark = ">"
		}
		text := render.Plain(c.Text)
		if len(text) > wide {
			text = text[:wide-3] + "..."
		}
		row := fmt.Sprintf("%s %-4s %-5s %-*s ", mark, c.Process, render.Plain(c.Node), wide, text)
		t.line(row + a.call(c))
	}
	if others > 0 {
		t.linef("  and %d other operations in this period", others)
	}
	under := func(name string, from, to time.Duration, fill byte) {
		if name = render.Plain(name); len(name) > len(names)-3 {
			name = name[:len(names)-6] + "..."
		}
		t.linef("  %-*s%s", len(names)-2, name, a.bar(from, to, fill))
	}
	for _, l := range r.Leaders {
		if l.From <= to && l.To >= from {
			under(l.Node+" leads"+InTerm(l.Term), l.From, l.To, '-')
		}
	}
	for _, f := range r.Faults {
		if f.From <= to && f.To >= from && f.Outcome != Skipped {
			under(f.Name+" "+render.List(f.Nodes), f.From, f.To, '#')
		}
	}
}

// rows returns the operations to draw, in the order in which they started: all evidence, then the
// nearest operations on the same key. others is the number of operations left out.
func (m *Moment) rows(from, to time.Duration, most int) (rows []Call, others int) {
	others = m.Cut
	for _, c := range m.Calls {
		switch {
		case c.Evidence:
			rows = append(rows, c)
		case c.To < from || c.From > to:
		case m.Key != "" && c.Key != m.Key:
			others++
		default:
			rows = append(rows, c)
		}
	}
	first, last := m.Evidence()
	shown := closest(rows, most, func(c Call) (rank int, far time.Duration) {
		if c.Evidence {
			return 0, 0
		}
		return 1, max(first-c.To, c.From-last, 0)
	})
	return shown, others + len(rows) - len(shown)
}

// axis maps times to columns.
type axis struct {
	from, to time.Duration
	wide     int
}

func (a *axis) column(at time.Duration) int {
	return int(int64(at-a.from) * int64(a.wide) / int64(a.to-a.from))
}

// bar fills the columns between two times. A bar that continues outside of the axis has no end
// mark.
func (a *axis) bar(from, to time.Duration, fill byte) string {
	first, last := a.column(from), a.column(to)
	left, right := max(first, 0), min(last, a.wide-1)
	b := []byte(strings.Repeat(string(fill), max(right-left+1, 1)))
	ends := len(b) > 1 && strings.Contains("=x?", string(fill)) // only operations have end marks
	if fill == 'x' && len(b) == 2 {
		ends = false // the marks alone would look like a success
	}
	if fill == '=' && len(b) == 1 {
		b[0] = '|'
	}
	if ends && first >= 0 {
		b[0] = '['
	}
	if ends && fill != '?' && last < a.wide {
		b[len(b)-1] = ']'
	}
	return strings.Repeat(" ", left) + string(b)
}

func (a *axis) call(c Call) string {
	switch c.Outcome {
	case history.Ok:
		return a.bar(c.From, c.To, '=')
	case history.Fail:
		return a.bar(c.From, c.To, 'x')
	}
	return a.bar(c.From, a.to, '?')
}

// ticks labels the axis where there is room.
func (a *axis) ticks() string {
	wide := time.Duration(a.wide)
	step := roundUp((10*(a.to-a.from) + wide - 1) / wide) // a label takes ten columns
	line := []byte(strings.Repeat(" ", a.wide+12))
	for at := (a.from + step - 1) / step * step; at <= a.to; at += step {
		label := "'" + fmt.Sprintf("%.*f", decimals(step), at.Seconds())
		if col := a.column(at); col+len(label) <= a.wide {
			copy(line[col:], label)
		}
	}
	return strings.TrimRight(string(line), " ")
}
