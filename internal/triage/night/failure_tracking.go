package night

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/stats"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// Count counts the occurrences of a failure on one night.
type Count struct {
	// Shown counts the runs in which the failure occurred, and Ran counts the runs that could have
	// shown it. A run in which another failure may have caused the symptoms is ambiguous: it counts in
	// ambiguous instead, and in hidden under the name of the other failure. From the first night on
	// which the failure occurred by itself, ambiguous runs count as occurrences.
	Shown, Ran, ambiguous int
	hidden                map[string]int
	Link                  string
	builds                []history.Build
	// Saved plans were chosen to fail, so the counts above leave out their runs, unless OnlyInPlans
	// is set: then the counts have only these runs, and missed counts the others.
	Plans       Share
	OnlyInPlans bool
	missed      int
	// searched counts the runs of searches among shown and ran.
	searched Share
	// known and notKnown report that a known issue explained the failure in some run, or did not.
	known, notKnown bool
	// fixed reports that the saved plan showed a fix.
	fixed bool
}

// Share says that a failure occurred in Shown of Ran runs.
type Share struct{ Shown, Ran int }

func (t Share) String() string {
	return fmt.Sprintf("%d of %s", t.Shown, phrase.Count(t.Ran, "run"))
}

// drawn returns the counts without the runs of saved plans.
func (n *Count) drawn() Share {
	if n.OnlyInPlans {
		return Share{0, n.missed}
	}
	return Share{n.Shown, n.Ran}
}

// Grid returns the counts of the runs of the matrix, which are the same each night.
func (n *Count) Grid() Share {
	t := n.drawn()
	return Share{max(t.Shown-n.searched.Shown, 0), max(t.Ran-n.searched.Ran, 0)}
}

// Describe says in how many runs the failure occurred.
func (n *Count) Describe() string {
	replays := fmt.Sprintf("%d of %s", n.Plans.Shown, phrase.Count(n.Plans.Ran, "replay"))
	switch {
	case n.Plans.Ran == 0:
		return n.drawn().String()
	case n.drawn().Ran == 0:
		return replays
	}
	return fmt.Sprintf("%v (and in %s)", n.drawn(), replays)
}

// MayHaveOccurred reports whether the failure occurred, or may have occurred because every run was
// ambiguous.
func (n *Count) MayHaveOccurred() bool { return n.Shown > 0 || n.ambiguous > 0 && n.Ran == 0 }

// isSymptom reports whether a problem with this outcome and this name of a failure is a symptom of
// f.
func (f *Failure) isSymptom(o failure.Outcome, name string) bool {
	return o == f.Outcome && slices.Contains(f.names, name)
}

// distinctFailures returns the distinct failures of all nights, which are given tonight first. A
// failure that is only a secondary effect of another failure is merged into that failure, and so
// are failures that the nights do not tell apart. Each plan has a failure, even if no night shows
// it any longer. A failure that was renamed also keeps its former name.
func distinctFailures(
	nights []Night, plans []SavedPlan, renamed map[crashKind]string,
) (kept []*Failure) {
	var all []*Failure
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if p.Failure == "" || p.unexplainedRuns() == 0 ||
					slices.ContainsFunc(all, func(f *Failure) bool {
						return f.System == g.System && f.Outcome == p.Outcome && f.Title == p.Failure
					}) {
					continue
				}
				f := &Failure{System: g.System, Outcome: p.Outcome, Title: p.Failure,
					names: []string{p.Failure}}
				f.countNights(nights, false)
				all = append(all, f)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.totalShown(), a.totalShown()),
			cmp.Compare(failure.Distance(a.Title), failure.Distance(b.Title)))
	})
	for _, f := range all {
		if of := f.effectOf(kept); of != nil {
			of.names = append(of.names, f.names...)
			of.countNights(nights, false)
		} else {
			kept = append(kept, f)
		}
	}
	kept = mergeConfusable(kept, nights)
	for former, name := range renamed {
		for _, f := range kept {
			if f.System == former.system && f.isSymptom(failure.Invalid, name) {
				f.names = append(f.names, former.name)
			}
		}
	}
	for _, p := range plans {
		if !slices.ContainsFunc(kept, func(f *Failure) bool { return f.owns(&p) }) {
			kept = append(kept, &Failure{System: p.System, Outcome: failure.Invalid, Title: p.Failure,
				names: []string{p.Failure}})
		}
	}
	for _, f := range kept {
		f.countNights(nights, true)
		began := len(f.details.Nights) - 1
		for f.totalShown() > 0 && f.details.Nights[began].Shown == 0 {
			began--
		}
		for i := range f.details.Nights[:began+1] {
			n := &f.details.Nights[i]
			n.Shown, n.Ran, n.ambiguous = n.Shown+n.ambiguous, n.Ran+n.ambiguous, 0
		}
	}
	return kept
}

// totalShown returns the number of runs of all nights in which the failure occurred.
func (f *Failure) totalShown() (n int) {
	for i := range f.details.Nights {
		n += f.details.Nights[i].Shown
	}
	return n
}

// countNights counts the occurrences of the failure on each night. It counts only combinations that
// had a symptom of the failure on some night. If alone is set, that must have been a symptom that
// no other failure explains. The saved plan of the failure always counts.
func (f *Failure) countNights(nights []Night, alone bool) {
	f.details.Nights, f.planned, f.groups = make([]Count, len(nights)), false, map[string]bool{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			shown := slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
				return f.isSymptom(p.Outcome, p.Failure) && (!alone || p.unexplainedRuns() > 0)
			})
			if shown && g.System == f.System || f.isOwnPlan(&g) {
				f.groups[g.Group] = true
			}
		}
	}
	for i := range nights {
		f.details.Nights[i] = f.countNight(&nights[i])
	}
	f.planned = slices.ContainsFunc(nights[0].Groups, func(g NightGroup) bool {
		return f.groups[g.Group]
	})
}

// isOwnPlan reports whether a group has the runs of a saved plan of the failure.
func (f *Failure) isOwnPlan(g *NightGroup) bool {
	return g.System == f.System && f.isSymptom(failure.Invalid, g.PlanOf)
}

// countNight counts the occurrences of the failure in its groups.
func (f *Failure) countNight(night *Night) Count {
	var n, plans Count
	for _, g := range night.Groups {
		switch {
		case !f.groups[g.Group]:
		case g.PlanOf != "":
			plans.add(f, &g)
			plans.fixed = plans.fixed || g.Fixed && f.isOwnPlan(&g)
		default:
			n.add(f, &g)
		}
	}
	if n.Shown == 0 && (plans.Shown > 0 || n.ambiguous == 0 && plans.ambiguous > 0) {
		plans.OnlyInPlans, plans.missed, plans.searched = true, n.Ran, n.searched
		n = plans
	}
	n.Plans, n.fixed = Share{plans.Shown + plans.ambiguous, plans.Ran + plans.ambiguous}, plans.fixed
	n.known, n.notKnown = n.known || plans.known, n.notKnown || plans.notKnown
	if n.builds == nil {
		n.builds = plans.builds
	}
	return n
}

// add counts the runs of a combination.
func (n *Count) add(f *Failure, g *NightGroup) {
	shown, hidden := 0, 0
	for _, p := range g.Problems {
		// The first release did not record what failed, so any problem of its suites with the same
		// outcome may have been this failure.
		if !f.isSymptom(p.Outcome, p.Failure) && (p.Failure != "" || p.Outcome != f.Outcome) {
			continue
		}
		alone, others := p.unexplainedRuns(), 0
		for by, runs := range p.under() {
			if !slices.Contains(f.names, by) {
				others += runs
				if n.hidden == nil {
					n.hidden = map[string]int{}
				}
				n.hidden[by] += runs
			}
		}
		shown, hidden = shown+alone, max(hidden, others)
		n.known, n.notKnown = n.known || p.Known > 0, n.notKnown || p.Known < p.Runs
		if n.Link == "" || p.Failure == f.Title && p.Link != "" {
			n.Link = p.Link
		}
	}
	decided := max(g.runsThatCouldShow(f.Outcome), shown)
	hidden = min(hidden, decided-shown)
	n.Shown, n.ambiguous, n.Ran = n.Shown+shown, n.ambiguous+hidden, n.Ran+decided-hidden
	if g.Search {
		n.searched = Share{n.searched.Shown + shown + hidden, n.searched.Ran + decided}
	}
	if len(g.Builds) > 0 {
		n.builds = g.Builds
	}
}

// effectRatio is the least ratio at which a symptom counts as the effect of another failure: the
// number of runs with both the symptom and that failure, for each run with the symptom alone.
const effectRatio = 4

// effectOf returns the failure among causes of which f is only a secondary effect, or nil. That
// requires that f nearly always occurs in the same runs as the cause, and that on no night f
// occurred alone more often than chance explains.
func (f *Failure) effectOf(causes []*Failure) (of *Failure) {
	most := 0
	for _, c := range causes {
		if !f.mayMerge(c) {
			continue
		}
		if together := f.runsUnder(c); together > most {
			of, most = c, together
		}
	}
	if of == nil || f.totalShown()*effectRatio > most || f.outgrows(of) {
		return nil
	}
	return of
}

// runsUnder counts the runs of all nights in which c explains a symptom of f.
func (f *Failure) runsUnder(c *Failure) (runs int) {
	for i := range f.details.Nights {
		for _, name := range c.names {
			runs += f.details.Nights[i].hidden[name]
		}
	}
	return runs
}

// outgrows reports whether on some night f occurred alone more often, compared with o, than chance
// explains. The two then have different causes.
func (f *Failure) outgrows(o *Failure) bool {
	alone, all := f.totalShown(), f.totalShown()+o.totalShown()
	for i := range f.details.Nights {
		here, of := f.details.Nights[i].Shown, f.details.Nights[i].Shown+o.details.Nights[i].Shown
		if stats.Fisher(alone-here, all-of, here, of) < ChanceLimit/float64(len(f.details.Nights)) {
			return true
		}
	}
	return false
}
