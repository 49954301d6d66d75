package runreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
)

// tick is a mark on a time axis.
type tick struct {
	At    int64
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
	// A tick at the very end has no room for its label. The limit of eight ticks only matters for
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

// decimals returns the number of decimals that distinguish multiples of step, in seconds.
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
	A, B       int64
	Text, Hint string
	Class      string

	from, to int64 // the space that the bar and its text take; see withLabelSpace
	// affects reports whether an outage includes a function. It is nil for other bars.
	affects func(function string) bool
}

// newBar returns a bar whose hint says what happened in a period.
func newBar(class, text, what string, from, to time.Duration) bar {
	a, b := micros(from), micros(to)
	return bar{A: a, B: b, Text: text, Class: class, from: a, to: b,
		Hint: fmt.Sprintf("%s from %s s to %s s", what, render.Seconds(from), render.Seconds(to))}
}

// letterShare is the width of a letter beside a bar, as a share of the width of a page's time axis.
const letterShare = 0.0072

// withLabelSpace reserves space for the text of a bar, which begins at the start of the bar. If the
// text would run past the end of the time axis, which is span long, the text ends at the end of the
// bar instead.
func (b bar) withLabelSpace(span time.Duration) bar {
	wide := int64(float64(len(b.Text)+1) * letterShare * float64(micros(span)))
	b.from, b.to = b.A, max(b.B, b.A+wide)
	if b.to > micros(span) {
		b.from, b.to = min(b.A, b.B-wide), b.B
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
		b.Hint += ", aimed at: " + f.Target
	}
	if !f.Healed {
		b.Hint += ", not healed"
	}
	if f.Reason != "" {
		b.Hint += "; " + f.Reason
	}
	return b
}

// pack distributes bars over rows without overlaps. Each bar takes the first row with room.
func pack(bars []bar) (rows [][]bar) {
	for _, b := range bars {
		i := slices.IndexFunc(rows, func(row []bar) bool {
			return !slices.ContainsFunc(row, func(o bar) bool { return o.from < b.to && b.from < o.to })
		})
		if i < 0 {
			i = len(rows)
			rows = append(rows, nil)
		}
		rows[i] = append(rows[i], b)
	}
	for _, row := range rows { // a bar covers the label of the bar before it
		slices.SortStableFunc(row, func(a, b bar) int { return cmp.Compare(a.A, b.A) })
	}
	return rows
}

// nodeLane shows the states of one node over the whole run: when it was leader, and when and why it
// could not serve.
type nodeLane struct {
	Node   string
	Leads  []bar
	States []bar
	// Kind and Duties are the heading above the first node of a kind.
	Kind, Duties string
}

func nodeLanes(r *Report, t *timeline.Timeline) (lanes []nodeLane) {
	for _, n := range t.Nodes {
		l := nodeLane{Node: n}
		for _, x := range r.Leaders {
			if x.Node == n {
				l.Leads = append(l.Leads, leaderBar(x, termLabel(x.Term)))
			}
		}
		for _, x := range r.primaries {
			if x.Node == n {
				l.Leads = append(l.Leads, primaryBar(x, "primary"))
			}
		}
		for _, s := range t.States(n) {
			if s.State != timeline.Serving && len(l.States) < pageFaults {
				l.States = append(l.States, stateBar(t, n, s))
			}
		}
		lanes = append(lanes, l)
	}
	return lanes
}

func leaderBar(l Leader, text string) bar {
	return newBar("leads", text, l.Node+" leads"+InTerm(l.Term)+",", l.From, l.To)
}

func primaryBar(l Leader, text string) bar {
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

// stateBar draws a period in which a node was in one state. Its class names the cause.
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
