package site

import (
	"path"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/suite"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/night"
)

// daysOf treats the runs of each day (UTC) in a store as one night of a suite. It returns the suite
// of the latest day, with the earlier days as its Nights, or nil if all runs are from the same day.
func daysOf(runs []siteRun) *suite.Suite {
	byDay := map[time.Time][]suite.SuiteRun{}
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
	s := &suite.Suite{}
	for day, rows := range byDay {
		s.Nights = append(s.Nights, (&suite.Suite{Began: day, Runs: rows}).Results().Tonight())
	}
	slices.SortFunc(s.Nights, func(a, b night.Night) int { return b.Began.Compare(a.Began) })
	s.Began, s.Nights = s.Nights[0].Began, s.Nights[1:min(len(s.Nights), night.NightsKept)]
	s.Runs = byDay[s.Began]
	return s
}

// row returns the run as the row of a suite.
func (r *siteRun) row() suite.SuiteRun {
	row := suite.SuiteRun{Name: r.ID, System: r.Run.System, Workload: r.Run.Workload,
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
