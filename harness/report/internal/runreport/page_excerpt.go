package runreport

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/collect"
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
}

func newPageMoment(r *Report, m *Moment, id string) *pageMoment {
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
	p.Faults, p.Leads = pack(bars), pack(leads)
	p.addLanes(m)
	return p
}

func (p *pageMoment) addLanes(m *Moment) {
	at, hasProof := map[history.Process]int{}, len(m.proof()) > 0
	for _, c := range m.Calls {
		i, ok := at[c.Process]
		if !ok {
			i = len(p.Lanes)
			at[c.Process] = i
			p.Lanes = append(p.Lanes, processLane{Process: c.Process.String(), Other: true})
		}
		o := newOpBar(c, m.Key)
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
	slices.SortStableFunc(p.Lanes, func(a, b processLane) int {
		switch {
		case a.Evidence && !b.Evidence:
			return -1
		case b.Evidence && !a.Evidence:
			return 1
		}
		return cmp.Compare(a.Ops[0].Process, b.Ops[0].Process)
	})
}

// finish names the lane after its process and the node that it used, and sets how far the labels in
// the initial view may extend. An operation on another node is labelled with that node.
func (l *processLane) finish(end int64) {
	first := slices.IndexFunc(l.Ops, func(o opBar) bool { return !o.Other })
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
	return o
}
