package explore

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// earlyEnds remembers which failures have ended runs of a search early. A run ends early when a
// check of its history so far finds a failure.
type earlyEnds struct {
	// EndedEarly counts the generated runs that ended early and are invalid.
	EndedEarly int

	// confirmed has all failures of the runs that EndedEarly counts.
	confirmed []cause.ID
	// refuted has the failures that ended a run which then was not invalid, for example because the
	// final check showed that they follow from a known issue. They end no further run.
	refuted []cause.ID
}

// recordEarlyEnd records the outcome of a generated run, with the known issues applied.
func (e *earlyEnds) recordEarlyEnd(r *Run) {
	switch {
	case r.EndedBy.IsZero():
	case r.Row.Outcome == failure.Invalid:
		e.EndedEarly++
		for _, name := range append(r.Checked.Failures(), r.EndedBy) {
			e.confirmed = collect.AppendUnique(e.confirmed, name)
		}
	default:
		e.refuted = collect.AppendUnique(e.refuted, r.EndedBy)
	}
}

// endsEarlyFor returns [run.Request.EndsEarlyFor] for the generated run with a seed. A failure that
// has ended a run ends only a random half of the later runs. Otherwise a frequent failure would
// hide every bug that needs the rest of the plan.
func (e *earlyEnds) endsEarlyFor(seed uint64) *failure.Selection {
	ignored := slices.Clone(e.refuted)
	if seed%2 == 0 {
		ignored = append(ignored, e.confirmed...)
	}
	return &failure.Selection{Except: ignored}
}
