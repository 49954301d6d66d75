package suite

import (
	"context"
	"slices"

	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/triage/night"
)

// resumeSearches takes over the rows of the searches of an interrupted night, and leaves in
// s.searches the searches that have not ended.
func (s *suite) resumeSearches(
	ctx context.Context, current currentInputs, last *suitereport.Suite,
) error {
	s.summary.Scenarios, s.summary.Phases = last.Scenarios, last.Phases
	var unfinished []*search
	for _, x := range s.searches {
		var rows []night.Run
		searched, incomplete := false, false
		for _, old := range last.Runs {
			if old.System != x.System || !old.Search && old.PlanOf.IsZero() {
				continue
			}
			repeat, err := s.mustRepeat(ctx, current, x.placeholder, &old)
			if err != nil {
				return err
			}
			if !repeat {
				rows = append(rows, old)
			}
			searched, incomplete = searched || old.Search, incomplete || repeat
			x.rowCount = max(x.rowCount, s.opts.Shard.share(old.Number))
		}
		if err := s.reapplyKnownToSearch(rows); err != nil {
			return err
		}
		if incomplete || !searched {
			unfinished, rows = append(unfinished, x), append(rows, x.placeholder.Run)
		}
		s.summary.Runs = append(s.summary.Runs, rows...)
	}
	s.searches = unfinished
	return nil
}

// reapplyKnownToSearch applies the current known issues to the rows of a search. A deleted run has
// no report to match. It takes the new result of the kept runs that had the same set of failures,
// provided that all of those changed and agree on the outcome.
func (s *suite) reapplyKnownToSearch(rows []night.Run) error {
	examples := map[string][]*night.Run{}
	for i := range rows {
		if r := &rows[i]; r.Link != "" {
			examples[r.FailureSet()] = append(examples[r.FailureSet()], r)
			if err := s.reapplyKnown(r); err != nil {
				return err
			}
		}
	}
	for i := range rows {
		r := &rows[i]
		kept := examples[r.FailureSet()]
		if r.Link != "" || r.FailureSet() == "" || len(kept) == 0 {
			continue
		}
		if !slices.ContainsFunc(kept, func(o *night.Run) bool {
			return o.Outcome != kept[0].Outcome || o.FailureSet() == r.FailureSet()
		}) {
			r.Outcome, r.Known, r.Problems = kept[0].Outcome, kept[0].Known, kept[0].Problems
		}
	}
	return nil
}
