package runreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// pageExcerpt is the timeline around a violation.
type pageExcerpt struct {
	*Moment
	ID string // unique in the page
	// FullStart and FullSpan are the start and the length of the whole excerpt. Start and Span are
	// the start and the length of the initial, zoomed view. All are in microseconds.
	FullStart, FullSpan int64
	Start, Span         int64

	Ticks       []tick
	Faults      [][]bar
	Leaderships [][]bar
	Lanes       []processLane
	Keys        []string
	Window      string // the time range of the initial view, as text
	// HiddenLanes is the number of lanes without evidence, which are hidden at first.
	HiddenLanes int
	// HasWrong reports that an operation is marked as wrong.
	HasWrong bool
}

// processLane has the operations of one process.
type processLane struct {
	Process string
	Ops     []opBar
	// OnOtherKey reports that none of the operations is on the key of the violation.
	OnOtherKey bool
	// Evidence reports that an operation in the lane proves the finding. If the finding names no
	// operations, it is true for every lane, so that no lane is hidden.
	Evidence bool
}

// opBar is an operation on the timeline.
type opBar struct {
	Call
	Start, End int64
	// LabelEnd is the start of the next operation in the lane, up to which the label may extend.
	LabelEnd   int64
	Hint       string // the tooltip
	OnOtherKey bool   // the operation is neither evidence nor on the key of the violation
	Symbol     string // marks the outcomes fail and info
	OtherNode  string // the operation's node, if it differs from the node in the lane's name
	// Captioned reports that the label is shown in full, on a separate line.
	Captioned bool
	Wrong     *check.WrongResult // nil unless the result of this operation shows the violation
}

func newPageExcerpt(r *Report, m *Moment, violation finding, id string) *pageExcerpt {
	from, to := m.initialView()
	p := &pageExcerpt{
		Moment: m, ID: id,
		FullStart: micros(m.From), FullSpan: max(micros(m.To-m.From), 1),
		Start: micros(from), Span: max(micros(to-from), 1), Ticks: ticks(from, to),
		Window: fmt.Sprintf("%s s to %s s", render.Seconds(from), render.Seconds(to)),
	}
	var bars, leaderBars []bar
	for _, f := range r.Faults {
		if f.Outcome != Skipped && f.From <= m.To && f.To >= m.From && len(bars) < maxPageFaults {
			bars = append(bars, faultBar(f))
		}
	}
	for _, l := range r.Leaders {
		if l.From <= m.To && l.To >= m.From {
			leaderBars = append(leaderBars, leaderBar(l, l.Node+" leads"+inGroupAndTerm(l)))
		}
	}
	for _, l := range r.primaries {
		if l.From <= m.To && l.To >= m.From {
			leaderBars = append(leaderBars, primaryBar(l, l.Node+" is the primary"))
		}
	}
	p.Faults, p.Leaderships = packIntoRows(bars), packIntoRows(leaderBars)
	p.addLanes(m, r.proofOf(violation), violation.Wrong)
	p.sortLanes()
	return p
}

// addLanes adds a lane for each process in m. The operations in listed, and the operation with the
// wrong result, get captions.
func (p *pageExcerpt) addLanes(m *Moment, listed []Call, wrong *check.WrongResult) {
	laneIndex, hasProof := map[history.Process]int{}, len(m.proof()) > 0
	for _, c := range m.Calls {
		i, ok := laneIndex[c.Process]
		if !ok {
			i = len(p.Lanes)
			laneIndex[c.Process] = i
			p.Lanes = append(p.Lanes, processLane{Process: c.Process.String(), OnOtherKey: true})
		}
		o := newOpBar(c, m.Key)
		if wrong != nil && wrong.Op == c.Index {
			o.Wrong, p.HasWrong = wrong, true
		}
		o.Captioned = o.Wrong != nil || slices.Contains(listed, c)
		p.Lanes[i].Ops = append(p.Lanes[i].Ops, o)
		p.Lanes[i].OnOtherKey = p.Lanes[i].OnOtherKey && o.OnOtherKey
		p.Lanes[i].Evidence = p.Lanes[i].Evidence || c.Evidence || !hasProof
		p.Keys = append(p.Keys, c.Key)
	}
	p.Keys = collect.Distinct(p.Keys)
	for i := range p.Lanes {
		p.Lanes[i].setLabels(p.FullStart + 2*p.FullSpan)
		if !p.Lanes[i].Evidence {
			p.HiddenLanes++
		}
	}
}

// firstScreenLanes is the number of lanes that are visible without scrolling.
const firstScreenLanes = 4

// sortLanes puts the lanes with evidence first, in the order of their evidence. The lane of the
// wrong operation is always on the first screen.
func (p *pageExcerpt) sortLanes() {
	start := func(l processLane) int64 {
		if i := slices.IndexFunc(l.Ops, func(o opBar) bool { return o.Evidence }); i >= 0 {
			return l.Ops[i].Start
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

// setLabels appends the node that the process used to the name of the lane, and sets OtherNode and
// LabelEnd of each operation. The label of the last operation may extend to end.
func (l *processLane) setLabels(end int64) {
	first := slices.IndexFunc(l.Ops, func(o opBar) bool { return o.Evidence })
	if first < 0 {
		first = slices.IndexFunc(l.Ops, func(o opBar) bool { return !o.OnOtherKey })
	}
	node := l.Ops[max(first, 0)].Node
	for i := len(l.Ops) - 1; i >= 0; i-- {
		o := &l.Ops[i]
		if o.Node != node {
			o.OtherNode = o.Node
		}
		o.LabelEnd = max(end, o.End, o.Start+1)
		if !o.OnOtherKey {
			end = o.Start
		}
	}
	if node != "" {
		l.Process += " on " + node
	}
}

func newOpBar(c Call, key string) opBar {
	o := opBar{Call: c, Start: micros(c.From), End: micros(c.To)}
	o.OnOtherKey = key != "" && c.Key != key && !c.Evidence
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
