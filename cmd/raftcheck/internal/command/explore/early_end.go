package explore

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// earlyEnds remembers which failures have ended runs of a search early.
type earlyEnds struct {
	// EndedEarly counts the generated runs that ended early and are invalid.
	EndedEarly int

	// confirmed has all failures of those runs. refuted has the failures that ended a run in
	// vain, for example because only its final check showed that they follow from a known issue.
	confirmed, refuted []string
}

// noteEarlyEnd records the outcome of a generated run, with the known issues applied.
func (e *earlyEnds) noteEarlyEnd(r *Run) {
	switch {
	case r.EndedBy == "":
	case r.Row.Outcome == report.RunInvalid:
		e.EndedEarly++
		for _, name := range append(r.Evidence.Failures(), r.EndedBy) {
			e.confirmed = collect.AppendUnique(e.confirmed, name)
		}
	default:
		e.refuted = collect.AppendUnique(e.refuted, r.EndedBy)
	}
}

// endsEarlyFor returns [run.Request.EndsEarlyFor] for the generated run with a seed. A failure that
// has ended a run ends only a random half of the later runs. Otherwise a frequent failure would
// hide every bug that needs the rest of the plan.
func (s *Search) endsEarlyFor(seed uint64) func(*report.Report) []report.Problem {
	if s.Only != nil { // the wanted failure may follow another one
		return nil
	}
	ignored := slices.Clone(s.refuted)
	if seed%2 == 0 {
		ignored = append(ignored, s.confirmed...)
	}
	return s.unexplained(func(name string) bool { return !slices.Contains(ignored, name) })
}

// unexplained returns a [run.Request.EndsEarlyFor] for the wanted failures, without known issues.
func (s *Search) unexplained(wanted func(name string) bool) func(*report.Report) []report.Problem {
	return func(soFar *report.Report) []report.Problem {
		return slices.DeleteFunc(s.Known.Unexplained(s.System, soFar),
			func(p report.Problem) bool { return !wanted(p.Failure()) })
	}
}
