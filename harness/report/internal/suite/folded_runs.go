package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/failure"
)

// line is a line of the table of runs, and a case in JUnit. It is one run of the grid, or the sum
// of all runs of a search or of a saved plan.
type line struct {
	SuiteRun
	// Kept are the summed runs that still have a directory.
	Kept []*SuiteRun

	outcomes map[failure.Outcome]int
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
	return r.Outcome == failure.Valid || r.Outcome == failure.Invalid ||
		r.Outcome == failure.Known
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
			byGroup[r.Group] = &line{outcomes: map[failure.Outcome]int{}, undecided: map[string]int{},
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
	if r.Outcome == failure.NotRun {
		why := strings.Join(r.reasons(), "; ")
		l.Why, l.Dir = []string{why}, r.Dir
		if !r.OutOfBudget {
			l.missing = collect.AppendUnique(l.missing,
				cmp.Or(strings.Join(r.Why, "; "), "it has not run to its end"))
		}
		return
	}
	l.outcomes[r.Outcome]++
	l.Ops, l.Faults, l.Took = l.Ops+r.Ops, l.Faults+r.Faults, l.Took+r.Took
	if r.Outcome == failure.Unknown {
		l.undecided[r.whyUndecided()]++
	}
}

// judge sets the outcome of the line from the counted runs, and explains it in Why.
func (l *line) judge() {
	made, unknown := 0, l.outcomes[failure.Unknown]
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
	case l.outcomes[failure.Invalid] > 0:
		l.Outcome = failure.Invalid
	case l.outcomes[failure.Failed] > 0:
		l.Outcome = failure.Failed
	case len(doubts) > 0:
		l.Outcome = failure.Unknown
	case l.outcomes[failure.Known] > 0:
		l.Outcome = failure.Known
	default:
		l.Outcome = failure.Valid
	}
}

// isUndecidedPlan reports whether the line is a saved plan without any verdict. That says nothing
// about the night: the state of the plan's failure does.
func (l *line) isUndecidedPlan() bool {
	return l.PlanOf != "" && (l.Outcome == failure.Unknown || l.Outcome == failure.NotRun)
}

// Undecided says how many runs had no verdict for which reason, the most frequent reason first.
func (l *line) Undecided() (all []string) {
	const most = 10
	reasons, others := collect.SortedKeys(l.undecided), 0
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
func listOutcomes(count map[failure.Outcome]int) string {
	var all []string
	for _, o := range []failure.Outcome{failure.Valid, failure.Known, failure.Invalid,
		failure.Unknown, failure.Failed, failure.NotRun} {
		if n := count[o]; n > 0 {
			all = append(all, fmt.Sprintf("%d %s", n, strings.ToLower(o.String())))
		}
	}
	return strings.Join(all, ", ")
}

// countOf returns a number with its noun.
func countOf(n int, noun string) string { return fmt.Sprint(n, " ", render.Plural(n, noun)) }
