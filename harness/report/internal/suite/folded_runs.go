package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/class"
)

// line is a line of the table of runs, and a case in JUnit. It is one run of the grid, or the sum
// of all runs of a search or of a saved plan.
type line struct {
	SuiteRun
	// Kept are the summed runs that still have a directory.
	Kept []*SuiteRun

	outcomes map[render.Outcome]int
	// undecided counts the runs without a verdict by reason.
	undecided map[string]int
	// missing says why runs were not made, or do not count, although there was time for them.
	missing []string
}

// isFolded reports whether the run shares a line with the other runs of its group.
func (r *SuiteRun) isFolded() bool { return r.Search || r.PlanOf != "" }

// isRemoved reports whether only the row of the run was kept.
func (r *SuiteRun) isRemoved() bool { return r.isFolded() && r.Dir == "" }

// hasVerdict reports whether the run was judged to keep or to break its promises.
func (r *SuiteRun) hasVerdict() bool {
	return r.Outcome == render.RunValid || r.Outcome == render.RunInvalid ||
		r.Outcome == render.RunKnown
}

// searches reports whether the suite has a search or repeats saved plans.
func (s *Suite) searches() bool {
	return slices.ContainsFunc(s.Runs, func(r SuiteRun) bool { return r.isFolded() })
}

// lines returns the lines of the suite, in the order of their first runs.
func (s *Suite) lines() (all []*line) {
	byGroup := map[string]*line{}
	for i := range s.Runs {
		r := &s.Runs[i]
		if !r.isFolded() {
			all = append(all, &line{SuiteRun: *r})
			continue
		}
		if byGroup[r.Group] == nil {
			byGroup[r.Group] = &line{outcomes: map[render.Outcome]int{}, undecided: map[string]int{},
				SuiteRun: SuiteRun{Name: r.Group, Group: r.Group, Number: 1, System: r.System,
					Search: r.Search, PlanOf: r.PlanOf}}
			all = append(all, byGroup[r.Group])
		}
		byGroup[r.Group].add(r)
	}
	for _, l := range byGroup {
		l.judge()
	}
	return all
}

// add counts a run of the line's group.
func (l *line) add(r *SuiteRun) {
	if r.Dir != "" {
		l.Kept = append(l.Kept, r)
	}
	if r.Outcome == render.NotRun {
		why := strings.Join(r.reasons(), "; ")
		l.Why, l.Dir = []string{why}, r.Dir
		if !r.OutOfBudget {
			l.missing = render.AppendUnique(l.missing,
				cmp.Or(strings.Join(r.Why, "; "), "it has not run to its end"))
		}
		return
	}
	l.outcomes[r.Outcome]++
	l.Ops, l.Faults, l.Took = l.Ops+r.Ops, l.Faults+r.Faults, l.Took+r.Took
	if r.Outcome == render.RunUnknown {
		l.undecided[r.whyUndecided()]++
	}
}

// judge sets the outcome of the line from the counted runs, and explains it in Why.
func (l *line) judge() {
	made, unknown := 0, l.outcomes[render.RunUnknown]
	for _, n := range l.outcomes {
		made += n
	}
	if made == 0 {
		return
	}
	l.Dir = ""
	var doubts []string
	if l.Search {
		doubts = l.missing
	}
	switch {
	case unknown == made:
		doubts = append(doubts, "no run had a verdict")
	case l.Search && 2*unknown > made:
		doubts = append(doubts, "most runs had no verdict")
	}
	l.Why = append([]string{countOf(made, "run") + ": " + listOutcomes(l.outcomes)}, doubts...)
	switch {
	case l.outcomes[render.RunInvalid] > 0:
		l.Outcome = render.RunInvalid
	case l.outcomes[render.RunFailed] > 0:
		l.Outcome = render.RunFailed
	case len(doubts) > 0:
		l.Outcome = render.RunUnknown
	case l.outcomes[render.RunKnown] > 0:
		l.Outcome = render.RunKnown
	default:
		l.Outcome = render.RunValid
	}
}

// isUndecidedPlan reports whether the line is a saved plan without any verdict. That says nothing
// about the night: the state of the plan's failure does.
func (l *line) isUndecidedPlan() bool {
	return l.PlanOf != "" && (l.Outcome == render.RunUnknown || l.Outcome == render.NotRun)
}

// Undecided says how many runs had no verdict for which reason, the most frequent reason first.
func (l *line) Undecided() (all []string) {
	const most = 10
	reasons, others := render.SortedKeys(l.undecided), 0
	slices.SortStableFunc(reasons, func(a, b string) int { return l.undecided[b] - l.undecided[a] })
	for i, why := range reasons {
		if i < most {
			all = append(all, countOf(l.undecided[why], "run")+" without a verdict: "+why)
		} else {
			others += l.undecided[why]
		}
	}
	if others > 0 {
		all = append(all, countOf(others, "run")+" without a verdict for other reasons")
	}
	return all
}

// whyUndecided returns why a run has no verdict, and names what was not tested.
func (r *SuiteRun) whyUndecided() string {
	if len(r.Problems) == 0 {
		return cmp.Or(strings.Join(r.Why, "; "), "no reason was recorded")
	}
	p := &r.Problems[0]
	if p.Known != "" {
		return "beside a known issue, other promises were undecided"
	}
	if class.Class(p.Class).NamesUntested() {
		return p.Checker + ": " + p.Text
	}
	return p.Checker + ": " + p.Class
}

// listOutcomes returns a text such as "3 valid, 1 invalid".
func listOutcomes(count map[render.Outcome]int) string {
	var all []string
	for _, o := range []render.Outcome{render.RunValid, render.RunKnown, render.RunInvalid,
		render.RunUnknown, render.RunFailed, render.NotRun} {
		if n := count[o]; n > 0 {
			all = append(all, fmt.Sprintf("%d %s", n, strings.ToLower(o.String())))
		}
	}
	return strings.Join(all, ", ")
}

// countOf returns a number with its noun.
func countOf(n int, noun string) string { return fmt.Sprint(n, " ", render.Plural(n, noun)) }
