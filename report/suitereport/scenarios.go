package suitereport

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

//go:embed scenarios.html
var scenariosHTML string

// Scenario is a combination of a fault, a target node and a window of time. A search tries all such
// combinations systematically.
type Scenario struct {
	// Name is the name that the scenario has in plans and histories.
	Name string `json:"name"`
	// Window is the state of the cluster during which the fault is injected.
	Window string `json:"window"`
	// Strike is the fault to inject.
	Strike string `json:"strike"`
	// Aim is the role of the target node.
	Aim string `json:"aim"`
	// Demand is the requirement that the cluster must meet afterwards.
	Demand string `json:"demand"`
	// Tried counts the attempts of this search and of earlier searches, and Hit the attempts whose
	// fault came inside the window. Missed says why the latest miss happened.
	Tried  int    `json:"tried"`
	Hit    int    `json:"hit"`
	Missed string `json:"missed,omitempty"`
	// NotPossible says why this search could not try the scenario, if it could not.
	NotPossible string `json:"not_possible,omitempty"`
}

// scenarioState is the status of a scenario on the page: its description, symbol and CSS class.
type scenarioState struct{ Label, Sign, Tone string }

var (
	stateHit         = scenarioState{"hit", "✓", "hit"}
	stateNeverHit    = scenarioState{"tried, never hit", "?", "unknown"}
	stateNotTried    = scenarioState{"not tried yet", "", ""}
	stateNotPossible = scenarioState{"not possible", "–", "none"}
)

// scenarioMark is a scenario on the page.
type scenarioMark struct {
	scenarioState
	Name, Why string
}

func markOf(s Scenario) scenarioMark {
	switch {
	case s.NotPossible != "":
		return scenarioMark{stateNotPossible, s.Name, s.NotPossible}
	case s.Hit > 0:
		return scenarioMark{stateHit, s.Name, fmt.Sprintf("%d of %d", s.Hit, s.Tried)}
	case s.Tried > 0:
		return scenarioMark{stateNeverHit, s.Name, s.Missed}
	}
	return scenarioMark{stateNotTried, s.Name, ""}
}

// scenarioGrid is the table of scenarios. It has a row for each window and target, and a column for
// each fault. A cell has one mark for each [Scenario.Demand]; only the results of earlier releases
// have more than one demand.
type scenarioGrid struct {
	Targets, Faults, Demands []string
	Rows                     []scenarioRow
	Totals                   []scenarioTotal
	// NeverHit and NotPossible list the reasons, the most frequent reason first.
	NeverHit, NotPossible []scenarioReason
}

type scenarioRow struct {
	Window, Target string
	StartsWindow   bool // this is the first row of its window
	Cells          [][]scenarioMark
}

type scenarioTotal struct {
	scenarioState
	N int
}

type scenarioReason struct {
	Text  string
	Names []string
}

// gridOf arranges scenarios for the page. It returns nil if there are none.
func gridOf(all []Scenario) *scenarioGrid {
	if len(all) == 0 {
		return nil
	}
	g := &scenarioGrid{Totals: []scenarioTotal{{stateHit, 0}, {stateNeverHit, 0}, {stateNotTried, 0},
		{stateNotPossible, 0}}}
	for _, s := range all {
		g.Targets = collect.AppendUnique(g.Targets, s.Aim)
		g.Faults = collect.AppendUnique(g.Faults, s.Strike)
		g.Demands = collect.AppendUnique(g.Demands, s.Demand)
	}
	reasons := map[scenarioState]*[]scenarioReason{stateNeverHit: &g.NeverHit,
		stateNotPossible: &g.NotPossible}
	for i, s := range all {
		m := markOf(s)
		row := collect.FindOrAdd(&g.Rows, scenarioRow{s.Window, s.Aim,
			i == 0 || all[i-1].Window != s.Window, make([][]scenarioMark, len(g.Faults))},
			func(r scenarioRow) bool { return r.Window == s.Window && r.Target == s.Aim })
		column := slices.Index(g.Faults, s.Strike)
		row.Cells[column] = append(row.Cells[column], m)
		g.Totals[slices.IndexFunc(g.Totals, func(t scenarioTotal) bool { return t.Label == m.Label })].N++
		if list := reasons[m.scenarioState]; list != nil {
			reason := collect.FindOrAdd(list, scenarioReason{Text: m.Why},
				func(r scenarioReason) bool { return r.Text == m.Why })
			reason.Names = append(reason.Names, s.Name)
		}
	}
	for _, list := range reasons {
		slices.SortStableFunc(*list,
			func(a, b scenarioReason) int { return cmp.Compare(len(b.Names), len(a.Names)) })
	}
	return g
}
