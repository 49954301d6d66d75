package webserver

import (
	"path"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/suitereport"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// daysOf treats the runs of each day (UTC) in a store as one night of a suite. It returns the suite
// of the latest day, with the earlier days as its Nights, or nil if all runs are from the same day.
func daysOf(runs []siteRun) *suitereport.Suite {
	byDay := map[time.Time][]suitereport.SuiteRun{}
	for _, r := range runs {
		if r.Run.Started.IsZero() {
			continue
		}
		day := r.Run.Started.UTC().Truncate(24 * time.Hour)
		byDay[day] = append(byDay[day], r.row())
	}
	if len(byDay) < 2 {
		return nil
	}
	s := &suitereport.Suite{}
	for day, rows := range byDay {
		s.Nights = append(s.Nights, (&suitereport.Suite{Began: day, Runs: rows}).Results().Tonight())
	}
	slices.SortFunc(s.Nights, func(a, b night.Night) int { return b.Began.Compare(a.Began) })
	s.Began, s.Nights = s.Nights[0].Began, s.Nights[1:min(len(s.Nights), night.NightsKept)]
	s.Runs = byDay[s.Began]
	return s
}

// row returns the run as the row of a suite.
func (r *siteRun) row() suitereport.SuiteRun {
	row := suitereport.SuiteRun{Name: r.ID, System: r.Run.System, Workload: r.Run.Workload,
		FaultSet: render.List(r.Run.Faults), Link: path.Join("/run", r.ID)}
	row.Group = row.System + " " + row.Workload + " " + row.FaultSet
	row.Outcome = map[string]failure.Outcome{"VALID": failure.Valid, "INVALID": failure.Invalid,
		"UNKNOWN":         failure.Unknown,
		"HARNESS FAILURE": failure.Failed}[r.Headline]
	if row.Outcome != failure.NotRun {
		row.Tell(r.Report)
	}
	return row
}
