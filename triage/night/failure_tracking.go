package night

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// includes reports whether a problem with the given outcome and failure name is a symptom of f.
func (f *Failure) includes(o failure.Outcome, name cause.ID) bool {
	return o == f.Outcome && slices.Contains(f.names, name)
}

// distinctFailures returns the distinct failures of all nights, which are given tonight first. A
// failure is listed only if some run had it without another failure as its cause. Each plan has a
// failure, even if no night shows it any longer. A failure that was renamed also keeps its former
// name.
func distinctFailures(
	nights []Night, plans []SavedPlan, renamed map[formerName]cause.ID,
) (all []*Failure) {
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				isListed := slices.ContainsFunc(all, func(f *Failure) bool {
					return f.System == g.System && f.Outcome == p.Outcome && f.Title == p.Failure
				})
				if isListed || p.Failure.IsZero() || p.unexplainedRuns() == 0 {
					continue
				}
				f := &Failure{System: g.System, Outcome: p.Outcome, Title: p.Failure,
					names: []cause.ID{p.Failure}}
				f.findGroups(nights)
				all = append(all, f)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.independentRuns, a.independentRuns),
			cmp.Compare(failure.Distance(a.Title.Kind), failure.Distance(b.Title.Kind)))
	})
	for former, name := range renamed {
		if name.Needs != "" {
			continue // the former name is free for the next bug of the same read
		}
		for _, f := range all {
			if f.System == former.system && f.includes(failure.Invalid, name) {
				f.names = append(f.names, former.name)
			}
		}
	}
	for _, p := range plans {
		if !slices.ContainsFunc(all, func(f *Failure) bool { return f.owns(&p) }) {
			all = append(all, &Failure{System: p.System, Outcome: failure.Invalid, Title: p.Failure,
				names: []cause.ID{p.Failure}})
		}
	}
	for _, f := range all {
		// Once the failure has occurred by itself, the runs in which it followed from another count too.
		// If it never has, they count on all nights.
		oldest := f.findGroups(nights)
		for i := range nights {
			f.details.Nights = append(f.details.Nights, f.readNight(&nights[i], oldest < 0 || i <= oldest))
		}
	}
	return all
}

// findGroups finds the groups of the failure's saved plan, and the combinations in which it has
// ever occurred by itself, not as an effect. It returns the index of the oldest night on which it
// did, or -1.
func (f *Failure) findGroups(nights []Night) (oldest int) {
	f.groups, f.independentRuns, oldest = map[string]bool{}, 0, -1
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if g.System == f.System && f.includes(p.Outcome, p.Failure) && p.unexplainedRuns() > 0 {
					f.groups[g.Group], oldest = true, i
					f.independentRuns += p.unexplainedRuns()
				}
			}
			if f.isOwnPlan(&g) {
				f.groups[g.Group] = true
			}
		}
	}
	f.plannedTonight = slices.ContainsFunc(nights[0].Groups, func(g NightGroup) bool {
		return f.groups[g.Group]
	})
	return oldest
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
