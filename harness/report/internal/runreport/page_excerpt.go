package runreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// pageMoment is the timeline around a violation.
type pageMoment struct {
	*Moment
	ID string // unique in the page
	// Whole and WholeSpan are the start and the length of the full time range. A and Span are the
	// start and the length of the initial view.
	Whole, WholeSpan int64
	A, Span          int64

	Ticks  []tick
	Faults [][]bar
	Leads  [][]bar
	Lanes  []processLane
	Keys   []string
	Window string
	// Folded is the number of lanes without evidence, which are hidden at first.
	Folded int
	// HasWrong reports that an operation is marked as wrong.
	HasWrong bool
}

// processLane has the operations of one process.
type processLane struct {
	Process string
	Ops     []opBar
	// Other reports that none of the operations is on the key of the violation.
	Other bool
	// Evidence reports that one of the operations proves the finding, or that no operation does.
	Evidence bool
}

// opBar is an operation on the timeline.
type opBar struct {
	Call
	A, B int64
	// N is the start of the next operation in the lane, up to which the label may extend.
	N      int64
	Hint   string
	Other  bool
	Symbol string
	At     string // the node, unless the lane names it
	// Captioned reports that the label has a line of its own, on which nothing shortens it.
	Captioned bool
	Wrong     *check.WrongResult // nil unless the result of this operation shows the violation
}

func newPageMoment(r *Report, m *Moment, found finding, id string) *pageMoment {
	from, to := m.focus()
	p := &pageMoment{
		Moment: m, ID: id,
		Whole: micros(m.From), WholeSpan: max(micros(m.To-m.From), 1),
		A: micros(from), Span: max(micros(to-from), 1), Ticks: ticks(from, to),
		Window: fmt.Sprintf("%s s to %s s", render.Seconds(from), render.Seconds(to)),
	}
	var bars, leads []bar
	for _, f := range r.Faults {
		if f.Outcome != Skipped && f.From <= m.To && f.To >= m.From && len(bars) < pageFaults {
			bars = append(bars, faultBar(f))
		}
	}
	for _, l := range r.Leaders {
		if l.From <= m.To && l.To >= m.From {
			leads = append(leads, leaderBar(l, l.Node+" leads"+InTerm(l.Term)))
		}
	}
	for _, l := range r.primaries {
		if l.From <= m.To && l.To >= m.From {
			leads = append(leads, primaryBar(l, l.Node+" is the primary"))
		}
	}
	p.Faults, p.Leads = pack(bars), pack(leads)
	p.addLanes(m, r.proofOf(found), found.Wrong)
	p.sortLanes()
	return p
}

// addLanes adds the operations, with captions for the listed operations and the wrong operation.
func (p *pageMoment) addLanes(m *Moment, listed []Call, wrong *check.WrongResult) {
	at, hasProof := map[history.Process]int{}, len(m.proof()) > 0
	for _, c := range m.Calls {
		i, ok := at[c.Process]
		if !ok {
			i = len(p.Lanes)
			at[c.Process] = i
			p.Lanes = append(p.Lanes, processLane{Process: c.Process.String(), Other: true})
		}
		o := newOpBar(c, m.Key)
		if wrong != nil && wrong.Op == c.Index {
			o.Wrong, p.HasWrong = wrong, true
		}
		o.Captioned = o.Wrong != nil || slices.Contains(listed, c)
		p.Lanes[i].Ops = append(p.Lanes[i].Ops, o)
		p.Lanes[i].Other = p.Lanes[i].Other && o.Other
		p.Lanes[i].Evidence = p.Lanes[i].Evidence || c.Evidence || !hasProof
		p.Keys = append(p.Keys, c.Key)
	}
	p.Keys = collect.Distinct(p.Keys)
	for i := range p.Lanes {
		p.Lanes[i].finish(p.Whole + 2*p.WholeSpan)
		if !p.Lanes[i].Evidence {
			p.Folded++
		}
	}
}

// firstScreenLanes is the number of lanes that are visible without scrolling.
const firstScreenLanes = 4

// sortLanes puts the lanes with evidence first, in the order of their evidence. The lane of the
// wrong operation is always on the first screen.
func (p *pageMoment) sortLanes() {
	start := func(l processLane) int64 {
		if i := slices.IndexFunc(l.Ops, func(o opBar) bool { return o.Evidence }); i >= 0 {
			return l.Ops[i].A
		}
		return math.MaxInt64
	}
	slices.SortStableFunc(p.Lanes, func(a, b processLane) int {
		return cmp.Or(cmp.Compare(start(a), start(b)), cmp.Compare(a.Ops[0].Process, b.Ops[0].Process))
	})
	i := slices.IndexFunc(p.Lanes, func(l processLane) bool {
		return slices.ContainsFunc(l.Ops, func(o opBar) bool { return o.Wrong != nil })
	})
	if i >= firstScreenLanes {
		p.Lanes = slices.Concat(p.Lanes[i:i+1], p.Lanes[:i], p.Lanes[i+1:])
	}
}

// finish names the lane after its process and the node that it used, and sets how far the labels in
// the initial view may extend. An operation on another node is labelled with that node.
func (l *processLane) finish(end int64) {
	first := slices.IndexFunc(l.Ops, func(o opBar) bool { return o.Evidence })
	if first < 0 {
		first = slices.IndexFunc(l.Ops, func(o opBar) bool { return !o.Other })
	}
	node := l.Ops[max(first, 0)].Node
	for i := len(l.Ops) - 1; i >= 0; i-- {
		o := &l.Ops[i]
		if o.Node != node {
			o.At = o.Node
		}
		o.N = max(end, o.B, o.A+1)
		if !o.Other {
			end = o.A
		}
	}
	if node != "" {
		l.Process += " on " + node
	}
}

func newOpBar(c Call, key string) opBar {
	o := opBar{Call: c, A: micros(c.From), B: micros(c.To)}
	o.Other = key != "" && c.Key != key && !c.Evidence
	switch c.Outcome {
	case history.Fail:
		o.Symbol = "×"
	case history.Info:
		o.Symbol = "?"
	}
	o.Hint = fmt.Sprintf("process %s on %s: %s %s, %s", c.Process, cmp.Or(c.Node, "some node"),
		c.Key, c.Text, c.Outcome)
	if c.Done < 0 {
		o.Hint += fmt.Sprintf(", from %s s, never completed (operation %d)", render.Seconds(c.From),
			c.Index)
	} else {
		o.Hint += fmt.Sprintf(", from %s s to %s s, %s (operations %d, %d)", render.Seconds(c.From),
			render.Seconds(c.To), render.Duration(c.To-c.From), c.Index, c.Done)
	}
	if c.Error != "" {
		o.Hint += ": " + c.Error
	}
	if request, steps, ok := strings.Cut(c.Text, "]] = [["); ok {
		function, _, _ := strings.Cut(request, " ")
		o.Text = function + " [[" + steps // the response of a transaction repeats its steps
	}
	return o
}
