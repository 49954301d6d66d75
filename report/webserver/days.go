package webserver

import (
	"maps"
	"path"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// suiteByDay groups runs by day (UTC) and treats each day as one night of a suite, so that the list
// can show failures over time. It returns the suite of the latest day, with the earlier days in its
// Nights field, or nil if the runs span fewer than two days.
func suiteByDay(runs []runRow) *suitereport.Suite {
	byDay := map[time.Time][]night.Run{}
	for _, r := range runs {
		if r.Run.Started.IsZero() {
			continue
		}
		day := r.Run.Started.UTC().Truncate(24 * time.Hour)
		byDay[day] = append(byDay[day], r.suiteRun())
	}
	if len(byDay) < 2 {
		return nil
	}
	s := &suitereport.Suite{}
	for _, day := range slices.SortedFunc(maps.Keys(byDay), time.Time.Compare) {
		s.Results = night.Results{Began: day, Runs: byDay[day], Nights: s.HandOn().Nights}
	}
	return s
}

// suiteRun returns the run as the row of a suite.
func (r *runRow) suiteRun() night.Run {
	row := night.Run{Name: r.ID, System: r.Run.System, Workload: r.Run.Workload,
		FaultSet: render.List(r.Run.Faults), Link: path.Join("/run", r.ID)}
	row.Group = row.System + " " + row.Workload + " " + row.FaultSet
	row.Outcome = map[string]failure.Outcome{"VALID": failure.Valid, "INVALID": failure.Invalid,
		"UNKNOWN":         failure.Unknown,
		"HARNESS FAILURE": failure.Failed}[r.Status]
	if row.Outcome != failure.NotRun {
		suitereport.Tell(&row, r.Report) // copies the results from the report
	}
	return row
}
