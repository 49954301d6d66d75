package night

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Count counts the occurrences of a failure on one night.
type Count struct {
	// Shown counts the runs in which the failure occurred, and Ran the runs that could have shown it.
	// ambiguous counts the runs in which another failure may have caused the symptoms. From the first
	// night on which the failure occurred by itself, such runs count in Shown and Ran instead.
	Shown, Ran, ambiguous int
	// explainedBy counts the ambiguous runs by the name of the other failure.
	explainedBy map[string]int
	// Link leads to a run with the failure.
	Link   string
	builds []history.Build
	// Plans counts the replays of saved plans. Those plans were selected because they fail, so they
	// would inflate the rate, and the counts above normally exclude them.
	Plans Share
	// OnlyInPlans reports that only replays showed the failure. The counts above then cover only the
	// replays, and otherRuns counts the remaining runs.
	OnlyInPlans bool
	otherRuns   int
	// inSearches is the part of Shown and Ran that comes from random searches.
	inSearches Share
	// otherGroups reports that the night had further runs, in groups that never showed the failure.
	otherGroups bool
	// fixed reports that the saved plan showed a fix.
	fixed bool
}

// Share says that a failure occurred in Shown of Ran runs.
type Share struct{ Shown, Ran int }

func (t Share) String() string {
	return fmt.Sprintf("%d of %s", t.Shown, phrase.Count(t.Ran, "run"))
}

// withoutReplays returns the counts without the runs of saved plans.
func (n *Count) withoutReplays() Share {
	if n.OnlyInPlans {
		return Share{0, n.otherRuns}
	}
	return Share{n.Shown, n.Ran}
}

// Grid returns the counts without replays and searches. The remaining runs are those of the suite's
// matrix of systems, workloads, faults and seeds, which are the same each night.
func (n *Count) Grid() Share {
	t := n.withoutReplays()
	return Share{max(t.Shown-n.inSearches.Shown, 0), max(t.Ran-n.inSearches.Ran, 0)}
}

// Describe says in how many runs the failure occurred.
func (n *Count) Describe() string {
	runs := n.withoutReplays().String()
	if n.Grid().Ran > 0 {
		runs += " of the affected combinations"
	} else if n.otherGroups {
		runs += " of its search"
	}
	replays := fmt.Sprintf("%d of %s", n.Plans.Shown, phrase.Count(n.Plans.Ran, "replay"))
	switch {
	case n.Plans.Ran == 0:
		return runs
	case n.withoutReplays().Ran == 0:
		return replays
	}
	return fmt.Sprintf("%s (and in %s)", runs, replays)
}

// MayHaveOccurred reports whether the failure occurred, or may have occurred because every run was
// ambiguous.
func (n *Count) MayHaveOccurred() bool { return n.Shown > 0 || n.ambiguous > 0 && n.Ran == 0 }

// includes reports whether a problem with the given outcome and failure name is a symptom of f.
func (f *Failure) includes(o failure.Outcome, name string) bool {
	return o == f.Outcome && slices.Contains(f.names, name)
}

// distinctFailures returns the distinct failures of all nights, which are given tonight first. A
// failure is listed only if some run had it without another failure as its cause. Each plan has a
// failure, even if no night shows it any longer. A failure that was renamed also keeps its former
// name.
func distinctFailures(
	nights []Night, plans []SavedPlan, renamed map[formerName]string,
) (all []*Failure) {
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				isListed := slices.ContainsFunc(all, func(f *Failure) bool {
					return f.System == g.System && f.Outcome == p.Outcome && f.Title == p.Failure
				})
				if isListed || p.Failure == "" || p.unexplainedRuns() == 0 {
					continue
				}
				f := &Failure{System: g.System, Outcome: p.Outcome, Title: p.Failure,
					names: []string{p.Failure}}
				f.countNights(nights)
				all = append(all, f)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.totalShown(), a.totalShown()),
			cmp.Compare(failure.Distance(a.Title), failure.Distance(b.Title)))
	})
	for former, name := range renamed {
		if cause.ParseID(name).Needs != "" {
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
				names: []string{p.Failure}})
		}
	}
	for _, f := range all {
		f.countNights(nights)
		// Once the failure has occurred by itself, ambiguous runs count as occurrences.
		// If it never has, they count on all nights. The oldest night is the last in the list.
		oldest := len(f.details.Nights) - 1
		for f.totalShown() > 0 && f.details.Nights[oldest].Shown == 0 {
			oldest--
		}
		for i := range f.details.Nights[:oldest+1] {
			n := &f.details.Nights[i]
			n.Shown += n.ambiguous
			n.Ran += n.ambiguous
			n.ambiguous = 0
		}
	}
	return all
}

// totalShown returns the number of runs of all nights in which the failure occurred.
func (f *Failure) totalShown() (n int) {
	for i := range f.details.Nights {
		n += f.details.Nights[i].Shown
	}
	return n
}

// countNights counts the occurrences of the failure on each night. It counts the failure's saved
// plan, and the combinations in which it has ever occurred by itself, not as an effect.
func (f *Failure) countNights(nights []Night) {
	f.groups = map[string]bool{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			shown := slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
				return f.includes(p.Outcome, p.Failure) && p.unexplainedRuns() > 0
			})
			if shown && g.System == f.System || f.isOwnPlan(&g) {
				f.groups[g.Group] = true
			}
		}
	}
	f.details.Nights = make([]Count, len(nights))
	for i := range nights {
		f.details.Nights[i] = f.countNight(&nights[i])
	}
	f.plannedTonight = slices.ContainsFunc(nights[0].Groups, func(g NightGroup) bool {
		return f.groups[g.Group]
	})
}

// isOwnPlan reports whether a group has the runs of a saved plan of the failure.
func (f *Failure) isOwnPlan(g *NightGroup) bool {
	return g.System == f.System && f.includes(failure.Invalid, g.PlanOf)
}

// countNight counts the occurrences of the failure in its groups.
func (f *Failure) countNight(night *Night) Count {
	var n, plans Count
	for _, g := range night.Groups {
		switch {
		case !f.groups[g.Group]: // the failure never occurred in this group
		case g.PlanOf != "":
			plans.add(f, &g)
			plans.fixed = plans.fixed || g.Fixed && f.isOwnPlan(&g)
		default:
			n.add(f, &g)
		}
	}
	ambiguousOnlyInPlans := n.ambiguous == 0 && plans.ambiguous > 0
	if n.Shown == 0 && (plans.Shown > 0 || ambiguousOnlyInPlans) {
		plans.OnlyInPlans = true
		plans.otherRuns, plans.inSearches = n.Ran, n.inSearches
		n = plans
	}
	n.Plans = Share{plans.Shown + plans.ambiguous, plans.Ran + plans.ambiguous}
	n.fixed = plans.fixed
	n.otherGroups = slices.ContainsFunc(night.Groups, func(g NightGroup) bool {
		return !f.groups[g.Group] && g.PlanOf == ""
	})
	if n.builds == nil {
		n.builds = plans.builds
	}
	return n
}

// add counts the runs of a combination.
func (n *Count) add(f *Failure, g *NightGroup) {
	var shown, ambiguous int
	couldShow := g.runsThatCouldShow(f.Outcome)
	for _, p := range g.Problems {
		// The first release did not record what failed, so any problem of its suites with the same
		// outcome may have been this failure.
		unnamedMatch := p.Failure == "" && p.Outcome == f.Outcome
		if !f.includes(p.Outcome, p.Failure) && !unnamedMatch {
			continue
		}
		explainedRuns := 0
		for causeName, runs := range p.Under {
			if !slices.Contains(f.names, causeName) {
				explainedRuns += runs
				if n.explainedBy == nil {
					n.explainedBy = map[string]int{}
				}
				n.explainedBy[causeName] += runs
			}
		}
		shown += p.unexplainedRuns()
		ambiguous = max(ambiguous, explainedRuns)
		couldShow += p.Undecided
		if n.Link == "" || p.Failure == f.Title && p.Link != "" {
			n.Link = p.Link
		}
	}
	decided := max(couldShow, shown)
	ambiguous = min(ambiguous, decided-shown)
	n.Shown += shown
	n.ambiguous += ambiguous
	n.Ran += decided - ambiguous
	if g.Search {
		n.inSearches.Shown += shown + ambiguous
		n.inSearches.Ran += decided
	}
	if len(g.Builds) > 0 {
		n.builds = g.Builds
	}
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
