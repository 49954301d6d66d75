package scenario

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
)

// Count says how often a [Cell] (a scenario) was tried, and how often its fault was injected inside
// its window.
type Count struct {
	Tried int `json:"tried"`
	Hit   int `json:"hit"`
	// Missed says why the latest unsuccessful attempt missed the window.
	Missed string `json:"missed,omitempty"`
}

// plus returns the sum of c and a later count.
func (c Count) plus(later Count) Count {
	return Count{c.Tried + later.Tried, c.Hit + later.Hit, cmp.Or(later.Missed, c.Missed)}
}

// Progress is how far a search has come through the table of [Cells]. The zero value has tried
// nothing.
type Progress struct {
	// earlier holds the counts of earlier searches and current the counts of this search, by the name
	// of the cell.
	earlier, current map[string]Count
	running          []Cell // in runs that have not ended
}

// Run is the part of a run that scenarios determine.
type Run struct {
	// Plan includes the liveness phase.
	Plan nemesis.Schedule
	// TimeLimit is the least time limit for Plan.
	TimeLimit time.Duration
	cells     []Cell
}

// Next returns a run with the least tried cells that are possible in a cluster, as many as fit into
// a time limit; ok is false if there is no such cell. The caller passes the run to [Progress.End].
func (p *Progress) Next(cluster Cluster, limit time.Duration, rng *rand.Rand) (r Run, ok bool) {
	remaining := slices.DeleteFunc(Cells(), func(c Cell) bool { return c.Obstacle(cluster) != "" })
	rng.Shuffle(len(remaining), func(i, j int) {
		remaining[i], remaining[j] = remaining[j], remaining[i]
	})
	b := builder{Cluster: cluster, rng: rng, now: baselineTime, maxOutage: limit / 5}
	for len(remaining) > 0 && (cluster.MaxScenarios == 0 || len(r.cells) < cluster.MaxScenarios) {
		next, extended := p.leastTried(remaining), b
		extended.add(next)
		if extended.now+finishTime > limit {
			break
		}
		b = extended
		r.cells, p.running = append(r.cells, next), append(p.running, next)
		remaining = slices.DeleteFunc(remaining, func(c Cell) bool { return c == next })
	}
	r.TimeLimit = b.now + finishTime
	b.finish()
	r.Plan.Steps = b.steps
	return r, len(r.cells) > 0
}

// leastTried returns the cell that was tried least often. Among such cells it prefers a main fault
// that hits the subject, and then the least tried window and main fault, so that a short search
// sees some of everything.
func (p *Progress) leastTried(cells []Cell) Cell {
	// A cell with some parts left out stands for all cells that have the other parts.
	groups := func(c Cell) []Cell {
		return []Cell{c, {window: c.window}, {mainFault: c.mainFault}}
	}
	tried := map[Cell]int{}
	for _, c := range Cells() {
		for _, g := range groups(c) {
			tried[g] += p.total(c).Tried
		}
	}
	for _, c := range p.running {
		for _, g := range groups(c) {
			tried[g]++
		}
	}
	// The second element is 0 if the fault hits the subject, and otherwise 1.
	rank := func(c Cell) []int {
		g := groups(c)
		return []int{tried[g[0]], min(slices.Index(mainTargets, c.target), 1), tried[g[1]], tried[g[2]]}
	}
	return slices.MinFunc(cells, func(a, b Cell) int { return slices.Compare(rank(a), rank(b)) })
}

func (p *Progress) total(c Cell) Count { return p.earlier[c.Name()].plus(p.current[c.Name()]) }

// End counts the scenarios of a run by the faults in its report. A scenario whose main fault the
// run did not reach is not counted.
func (p *Progress) End(r Run, faults []runreport.Fault) {
	if p.current == nil {
		p.current = map[string]Count{}
	}
	for _, c := range r.cells {
		i := slices.Index(p.running, c)
		p.running = slices.Delete(p.running, i, i+1)
		for _, f := range faults {
			if f.Scenario == c.Name() && f.Window != "" {
				p.current[f.Scenario] = p.current[f.Scenario].plus(countOf(f))
			}
		}
	}
}

// countOf returns the count of a single main fault.
func countOf(f runreport.Fault) Count {
	switch {
	case f.Outcome != runreport.Installed:
		return Count{Tried: 1, Missed: "the fault was " + f.Outcome + ": " + f.Reason}
	case f.Missed != "":
		return Count{Tried: 1, Missed: f.Missed}
	}
	return Count{Tried: 1, Hit: 1}
}

// Table returns all cells for the page of a search, and says which of them the cluster does not
// allow.
func (p *Progress) Table(cluster Cluster) (table []suitereport.Scenario) {
	for _, c := range Cells() {
		n := p.total(c)
		cell := suitereport.Scenario{Name: c.Name(), Window: c.window.title, Strike: c.mainFault.name,
			Aim: string(c.target), Demand: demandText, Tried: n.Tried, Hit: n.Hit, Missed: n.Missed}
		cell.NotPossible = c.Obstacle(cluster)
		table = append(table, cell)
	}
	return table
}
