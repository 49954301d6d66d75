package runreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/report/render"
)

// tick is a mark on a time axis.
type tick struct {
	At    int64 // in microseconds
	Label string
}

// ticks returns about six round times between from and to.
func ticks(from, to time.Duration) []tick {
	if to <= from {
		return nil
	}
	step := roundUp((to - from) / 7)
	first := (from + step - 1) / step * step
	var ts []tick
	// A tick at the very end has no space for its label. The limit of eight ticks only matters for
	// times near the largest time.Duration.
	for at := first; at >= from && at <= to-(to-from)/30 && len(ts) < 8; at += step {
		label := fmt.Sprintf("%.*f s", decimals(step), at.Seconds())
		ts = append(ts, tick{micros(at), label})
	}
	return ts
}

// roundUp returns the smallest duration of 1, 2, 5, 10, 20 … microseconds that is at least d.
func roundUp(d time.Duration) time.Duration {
	for unit := time.Microsecond; unit <= math.MaxInt64/10; unit *= 10 {
		for _, n := range []time.Duration{1, 2, 5} {
			if d <= n*unit {
				return n * unit
			}
		}
	}
	return math.MaxInt64
}

// decimals returns how many decimal places are needed to print multiples of step in seconds.
func decimals(step time.Duration) int {
	n := 0
	for unit := time.Second; unit > step && n < 6; unit /= 10 {
		n++
	}
	return n
}

// FaultText describes a fault in a few words.
func FaultText(f Fault) string {
	s := f.Name
	if len(f.Nodes) > 0 {
		s += " " + strings.Join(f.Nodes, " ")
	}
	if f.Point != "" {
		s += " at " + f.Point
	}
	if f.Outcome != Installed {
		s += " (" + f.Outcome + ")"
	}
	return s
}

// bar is a period of time, drawn on a time axis.
type bar struct {
	Start, End int64  // in microseconds since the start of the run
	Text, Hint string // the label and the tooltip
	Class      string // the CSS classes

	// reservedFrom and reservedTo bound the part of the axis that the bar and its label occupy; see
	// [bar.withLabelSpace].
	reservedFrom, reservedTo int64
	// affects is set only if the bar shows an outage. It reports whether the outage applies to a
	// client function, such as "read".
	affects func(function string) bool
}

// newBar returns a bar with the label text. Its tooltip is description followed by the times.
func newBar(class, text, description string, from, to time.Duration) bar {
	a, b := micros(from), micros(to)
	return bar{Start: a, End: b, Text: text, Class: class, reservedFrom: a, reservedTo: b,
		Hint: fmt.Sprintf("%s from %s s to %s s", description, render.Seconds(from), render.Seconds(to))}
}

// charWidthFraction is the width of one character of a label, as a fraction of the time axis.
const charWidthFraction = 0.0072

// withLabelSpace returns b with space reserved for its label on a time axis of length span. The
// label is normally aligned with the start of the bar. If it would then run past the end of the
// axis, it is aligned with the end of the bar, which the CSS class "late" does.
func (b bar) withLabelSpace(span time.Duration) bar {
	labelWidth := int64(float64(len(b.Text)+1) * charWidthFraction * float64(micros(span)))
	b.reservedFrom, b.reservedTo = b.Start, max(b.End, b.Start+labelWidth)
	if b.reservedTo > micros(span) {
		b.reservedFrom, b.reservedTo = min(b.Start, b.End-labelWidth), b.End
		b.Class += " late"
	}
	return b
}

func faultBar(f Fault) bar {
	b := newBar("fault", FaultText(f), FaultText(f)+",", f.From, f.To)
	if f.Outcome == Indeterminate {
		b.Class += " vague"
	}
	if f.Target != "" {
		b.Hint += ", aimed at: " + f.aim()
	}
	if !f.Healed {
		b.Hint += ", not healed"
	}
	if f.Reason != "" {
		b.Hint += "; " + f.Reason
	}
	return b
}

// packIntoRows distributes bars over rows without overlaps. Each bar goes into the first row in
// which it fits.
func packIntoRows(bars []bar) (rows [][]bar) {
	for _, b := range bars {
		i := slices.IndexFunc(rows, func(row []bar) bool {
			return !slices.ContainsFunc(row, func(o bar) bool {
				return o.reservedFrom < b.reservedTo && b.reservedFrom < o.reservedTo
			})
		})
		if i < 0 {
			i = len(rows)
			rows = append(rows, nil)
		}
		rows[i] = append(rows[i], b)
	}
	// Draw from left to right, so that a bar covers any label that overflows from the previous bar.
	for _, row := range rows {
		slices.SortStableFunc(row, func(a, b bar) int { return cmp.Compare(a.Start, b.Start) })
	}
	return rows
}

// nodeLane shows the states of one node over the whole run: when it was leader, and when and why it
// could not serve.
type nodeLane struct {
	Node        string
	Leaderships []bar
	States      []bar
	// Kind and Duties are set only for the first node of each kind, such as "proxy". They form the
	// heading above the nodes of that kind.
	Kind, Duties string
}

func nodeLanes(r *Report, t *timeline.Timeline) (lanes []nodeLane) {
	for _, n := range t.Nodes {
		l := nodeLane{Node: n, Leaderships: r.leaderBars(n, "")}
		for _, x := range r.primaries {
			if x.Node == n {
				l.Leaderships = append(l.Leaderships, primaryBar(x, "primary"))
			}
		}
		for _, s := range t.States(n) {
			if s.State != timeline.Serving && len(l.States) < maxPageFaults {
				l.States = append(l.States, stateBar(t, n, s))
			}
		}
		lanes = append(lanes, l)
	}
	return lanes
}

func leaderBar(l timeline.Reign, text string) bar {
	return newBar("leads", text, l.Node+" leads"+inGroupAndTerm(l)+",", l.From, l.To)
}

func primaryBar(l timeline.Reign, text string) bar {
	return newBar("leads", text, l.Node+" is the primary,", l.From, l.To)
}

// termLabel returns "t3", or "leader" for a store that does not report its term.
func termLabel(term uint64) string {
	if term == 0 {
		return "leader"
	}
	return fmt.Sprint("t", term)
}

// InTerm returns " in term 3", or "" for a store that does not report its term.
func InTerm(term uint64) string {
	if term == 0 {
		return ""
	}
	return fmt.Sprintf(" in term %d", term)
}

// stateBar returns the bar for a period in which a node was in one state. Its CSS class says what
// caused the state: a fault, raftcheck, or the node itself.
func stateBar(t *timeline.Timeline, node string, s timeline.Span) bar {
	state := s.State.String()
	b := newBar("itself", state, node+": "+state, s.From, s.To)
	if len(s.Peers) > 0 {
		b.Hint += ", unreachable from " + strings.Join(s.Peers, " ")
	}
	switch {
	case s.Cause >= 0:
		b.Class = "fault"
		b.Hint += ", caused by " + t.Faults[s.Cause].Name
	case s.Cause == timeline.Raftcheck:
		b.Class = "raftcheck"
	}
	return b
}
