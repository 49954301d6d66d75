package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// includes reports whether a problem with the given outcome and failure name is a symptom of f.
func (f *Failure) includes(o failure.Outcome, name cause.ID) bool {
	return o == f.Outcome && slices.Contains(f.names, name)
}

// distinctFailures returns the failures that have a record or a plan, and those that occur on the
// first of the nights without another failure as their cause. It also returns the nights with
// today's names; a failure that was renamed keeps its former name too.
func distinctFailures(nights []Night, plans []SavedPlan) (updated []Night, all []*Failure) {
	nights, renamed := updateFormerNames(nights)
	records := renamedRecords(nights, renamed)
	for _, g := range nights[0].Groups {
		for _, p := range g.Problems {
			if !p.Failure.IsZero() && p.unexplainedRuns() > 0 {
				r := FailureRecord{System: g.System, Failure: p.Failure, Outcome: p.Outcome}
				collect.FindOrAdd(&records, r, r.isFor)
			}
		}
	}
	for _, r := range records {
		f := newFailure(r)
		for former, name := range renamed {
			// If the name has writes, the former name is free for the next bug of the same read.
			if name.Needs == "" && former.system == f.System && f.includes(failure.Invalid, name) {
				f.names = append(f.names, former.name)
			}
		}
		all = append(all, f)
	}
	for _, p := range plans {
		if !slices.ContainsFunc(all, func(f *Failure) bool { return f.owns(&p) }) {
			all = append(all,
				newFailure(FailureRecord{System: p.System, Failure: p.Failure, Outcome: failure.Invalid}))
		}
	}
	for _, f := range all {
		f.findIn(nights)
	}
	slices.SortStableFunc(all, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.independentRuns(), a.independentRuns()),
			cmp.Compare(failure.Distance(a.Title.Kind), failure.Distance(b.Title.Kind)))
	})
	return nights, all
}

func newFailure(r FailureRecord) *Failure {
	f := &Failure{System: r.System, Outcome: r.Outcome, Title: r.Failure, record: r,
		names: []cause.ID{r.Failure}, groups: map[string]bool{}}
	for group := range r.Groups {
		f.groups[group] = true
	}
	return f
}

// findIn adds the failure's groups of the first of the nights, and sets its rates on each.
func (f *Failure) findIn(nights []Night) {
	for i := range nights[0].Groups {
		g := &nights[0].Groups[i]
		if f.occursAloneIn(g) || f.isOwnPlan(g) {
			f.groups[g.Group] = true
		}
		f.plannedTonight = f.plannedTonight || f.groups[g.Group]
	}
	f.details.Nights = f.ratesOn(nights)
	if len(f.record.Groups) > 0 {
		return
	}
	// A failure without a record is not new if another failure may have hidden it in every run.
	for i := len(nights) - 1; i > 0; i-- {
		n := &f.details.Nights[i]
		if n.IsShown() && (!n.IsOnlyEffect || n.Runs.Failed == n.Runs.Runs) {
			f.record.extend(&nights[i], n)
		}
	}
}

// independentRuns counts the runs of all nights in which the failure did not follow from another.
func (f *Failure) independentRuns() (runs int) {
	for _, n := range f.details.Nights {
		runs += n.independent
	}
	return runs
}

// occursAloneIn reports whether a run of a group had the failure, and not as an effect of another.
func (f *Failure) occursAloneIn(g *NightGroup) bool {
	return g.System == f.System && slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
		return f.includes(p.Outcome, p.Failure) && p.unexplainedRuns() > 0
	})
}

// isOwnPlan reports whether a group has the runs of a saved plan of the failure.
func (f *Failure) isOwnPlan(g *NightGroup) bool {
	return g.System == f.System && f.includes(failure.Invalid, g.PlanOf)
}

// findPossibleCause points to the listed failure from which f followed most often tonight.
func (f *Failure) findPossibleCause(listed []Failure) {
	most := 0
	for i := range listed {
		o := &listed[i]
		if runs := f.details.Nights[0].explainedBy[o.Title]; o.System == f.System && runs > most {
			most = runs
			f.MayFollowFrom, f.details.PossibleCause = o.Title, o.details.Example.Name
		}
	}
}

// findRewording points to a listed failure that is probably f with another message.
func (f *Failure) findRewording(listed []Failure) {
	for i := range listed {
		if o := &listed[i]; o.System == f.System && failure.ProbablySame(o.Title, f.Title) {
			f.details.ProbablySameAs = o.details.Example.Name
		}
	}
}
