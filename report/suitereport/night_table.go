package suitereport

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// NightsHTML is the template "nights" with its style sheet "nightsCSS", which the page of a suite
// and the web server share.
//
//go:embed night_table.html
var NightsHTML string

// NightTable shows what failed on which night, and how fast each system was. The earliest night is
// on the left.
type NightTable struct {
	Days     []string
	Failures []failureRow
	Systems  []systemRow
}

// failureRow is a failure with a cell for each night.
type failureRow struct {
	listedFailure
	DisplayName string
	Badge       string // the failure's state, such as "new"
	Cells       []nightCell
}

// nightCell is the result of a failure, or of a combination of system, workload and faults, on one
// night.
type nightCell struct {
	Tone string // the CSS class
	Sign string // the text in the cell
	Hint string // the tooltip
	Link string // the link to a run, or ""
}

// systemRow has the metrics of a system on each night.
type systemRow struct {
	System string
	Trends []trend
}

// nightsShown is the number of nights in tables, including tonight.
const nightsShown = 8

// latestNights returns the latest nights, tonight last.
func (s *Suite) latestNights() []night.Night {
	nights := append([]night.Night{s.Tonight()}, s.Nights...)
	nights = nights[:min(len(nights), nightsShown)]
	slices.Reverse(nights)
	return nights
}

// NewNightTable returns the table of the latest nights.
func NewNightTable(s *Suite) *NightTable {
	nights := s.latestNights()
	t := &NightTable{}
	var systems []string
	for _, n := range nights {
		t.Days = append(t.Days, n.Began.UTC().Format("Jan 2"))
		for _, g := range n.Groups {
			systems = append(systems, g.System)
		}
	}
	for _, f := range s.listedFailures() {
		row := failureRow{listedFailure: f, DisplayName: f.DisplayName(),
			Badge: cmp.Or(string(f.shownState()), f.Label())}
		if f.Known != "" {
			row.Badge = f.Label()
		}
		if len(f.Details().NewSymptoms) > 0 {
			row.Badge += ", " + f.newLabel()
		}
		for i, n := range nights {
			row.Cells = append(row.Cells, f.cell(&f.Details().Nights[len(nights)-1-i], n.Began))
		}
		switch tonight := &row.Cells[len(nights)-1]; {
		case f.State == night.Fixed:
			*tonight = nightCell{"valid", "✓", "fixed: " + f.Facts(), ""}
		case f.IsUnresolved():
			*tonight = nightCell{"unknown", "?", "not shown to be fixed: " + f.Facts(), ""}
		}
		t.Failures = append(t.Failures, row)
	}
	for _, system := range collect.Distinct(systems) {
		if trends := trendsOf(system, nights); trends != nil {
			t.Systems = append(t.Systems, systemRow{system, trends})
		}
	}
	return t
}

// cell returns the failure's cell for the night that began at a time.
func (f *listedFailure) cell(n *night.NightRates, began time.Time) nightCell {
	day, rate := began.UTC().Format(time.DateOnly), n.ShownRate()
	hint := day + ": in " + describeRates(n)
	switch runs := cmp.Or(rate.Runs, n.Replays.Runs); {
	case n.IsOnlyEffect:
		return nightCell{"unknown", "?", day + ": its findings occurred only together with another " +
			"failure", n.Link}
	case n.IsShown():
		class, _ := render.Style(f.Outcome)
		sign := fmt.Sprintf("%d/%d", rate.Failed, runs)
		if n.IsOnlyInReplays() {
			sign = "plan " + sign
		}
		return nightCell{class, sign, hint, n.Link}
	case runs > 0: // no check mark: the runs may have missed the failure by chance
		return nightCell{"none", fmt.Sprintf("0/%d", runs), hint, ""}
	}
	return nightCell{"none", "·", day + ": no run could show it", ""}
}

// cellsOf returns a cell for each night, with the worst outcome of the runs that have the same
// system, workload and faults as l.
func cellsOf(nights []night.Night, l *night.Line) (all []nightCell) {
	for i := range nights {
		day := nights[i].Began.UTC().Format(time.DateOnly)
		g := night.GroupOf(&nights[i], l.Group)
		if g == nil {
			all = append(all, nightCell{"none", "–", day + ": not part of the suite", ""})
			continue
		}
		runs := 0
		for _, n := range g.Runs {
			runs += n
		}
		outcome := night.OutcomeOf(g)
		isTonight := i == len(nights)-1
		if isTonight && l.IsFolded() {
			outcome = l.ShownOutcome()
		}
		class, sign := render.Style(outcome)
		if !isTonight && !g.PlanOf.IsZero() && !g.Fixed && outcome == failure.Valid {
			class = "none" // the runs may not have tested the fix
		}
		all = append(all, nightCell{class, sign,
			fmt.Sprintf("%s: %s, %d %s", day, outcome, runs, render.Plural(runs, "run")), ""})
	}
	return all
}
