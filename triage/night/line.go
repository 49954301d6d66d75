package night

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Line is a row of the table of runs, and a test case in JUnit. It is either a single run or a
// folded line. A folded line sums up all runs of a search, all replays of a saved plan, or the
// inconclusive runs of a regression file.
type Line struct {
	Run
	// Kept are the folded runs that still have a directory, and Outcomes counts all folded runs.
	Kept     []*Run
	Outcomes failure.Tally

	// undecided counts the runs without a verdict, or without evidence, by reason. examples has the
	// words of one run for each reason.
	undecided map[string]int
	examples  map[string]string
	// uncertainties say why a search is too little evidence.
	uncertainties []Uncertainty
	// planName is the display name of the failure in PlanOf.
	planName string
	// whyMissing says why runs were not made or do not count, for reasons other than the budget.
	whyMissing []string
}

// Lines returns the lines of the suite, in the order of their first runs.
func (s *Results) Lines() (all []*Line) {
	byGroup := map[string][]*Run{}
	for _, r := range s.runs() {
		if r.IsFolded() {
			byGroup[r.Group] = append(byGroup[r.Group], r)
		}
	}
	for _, r := range s.runs() {
		switch runs := byGroup[r.Group]; {
		case !r.IsFolded():
			all = append(all, &Line{Run: *r})
		case runs[0] == r:
			all = append(all, s.fold(runs))
		}
	}
	return all
}

// fold returns the line of the runs of one group.
func (s *Results) fold(runs []*Run) *Line {
	first := runs[0]
	l := &Line{
		Run: Run{Name: first.Group, Group: first.Group, Number: 1, System: first.System,
			Search: first.Search, PlanOf: first.PlanOf},
		Outcomes: failure.Tally{}, undecided: map[string]int{}, examples: map[string]string{},
	}
	for _, p := range s.Plans {
		if p.isPlanOf(first) {
			l.planName = p.Example.Name
		}
	}
	for _, r := range runs {
		l.add(r)
	}
	if l.Outcomes.Made() == 0 {
		return l
	}
	if l.Search && l.Outcomes[failure.Invalid] == 0 {
		for _, why := range l.whyMissing {
			l.uncertainties = append(l.uncertainties, Uncertainty{Text: why, ToDo: s.adviceToFinish()})
		}
		l.uncertainties = append(l.uncertainties, s.searchUncertainties(l, runs)...)
	}
	l.Dir = ""
	l.Outcome = outcomeOfLine(l.Outcomes, l.uncertainties != nil)
	l.Why = []string{phrase.Count(l.Outcomes.Made(), l.unit()) + ": " + l.Outcomes.String()}
	for _, u := range l.uncertainties {
		l.Why = append(l.Why, u.Text)
	}
	return l
}

// unit returns what reports call a run of the line.
func (l *Line) unit() string {
	if !l.PlanOf.IsZero() {
		return "replay"
	}
	return "run"
}

// DisplayName returns the name of the line for reports.
func (l *Line) DisplayName() string {
	if prefix, ok := strings.CutSuffix(l.Name, l.PlanOf.String()); ok && !l.PlanOf.IsZero() {
		return prefix + cmp.Or(l.planName, withoutPattern(l.PlanOf))
	}
	return l.Name
}

// ShownOutcome returns the outcome that tables display. It is unknown instead of valid if no replay
// of a saved plan could have shown the plan's failure.
func (l *Line) ShownOutcome() failure.Outcome {
	conclusiveRuns := l.Outcomes.Made()
	for _, n := range l.undecided {
		conclusiveRuns -= n
	}
	if l.IsFolded() && l.Outcome == failure.Valid && conclusiveRuns == 0 {
		return failure.Unknown
	}
	return l.Outcome
}

// IsFolded reports whether the line is the sum of several runs.
func (l *Line) IsFolded() bool { return l.Outcomes != nil }

// add counts a run of the line's group.
func (l *Line) add(r *Run) {
	if r.Dir != "" {
		l.Kept = append(l.Kept, r)
	}
	if r.Outcome == failure.NotRun {
		l.Why = []string{strings.Join(r.Reasons(), "; ")}
		l.Dir, l.Booting = r.Dir, r.Booting
		if !r.OutOfBudget {
			l.whyMissing = collect.AppendUnique(l.whyMissing,
				cmp.Or(strings.Join(r.Why, "; "), "it did not run to completion"))
		}
		return
	}
	l.Outcomes[r.Outcome]++
	l.Ops += r.Ops
	l.Faults += r.Faults
	l.Took += r.Took
	if r.Outcome == failure.Unknown || r.Observed == failure.Inconclusive {
		reason, example := r.whyUndecided()
		l.undecided[reason]++
		l.examples[reason] = example
	}
}

// searchUncertainties says why the runs of a search are too little evidence. A shard is responsible
// for its share of the runs.
func (s *Results) searchUncertainties(l *Line, runs []*Run) (all []Uncertainty) {
	needed := (failure.MinRuns + s.shards() - 1) / s.shards()
	if s.File == ExploreFile { // explore approves no build, and scripts rely on short searches
		needed = 1
	}
	const removeCause = "find out why runs end without a verdict"
	if why := l.Outcomes.Shortfall(needed, s.Took); why != "" {
		u := Uncertainty{Text: why, ToDo: RaiseBudget}
		if issue := blockingIssue(runs); issue != "" {
			u.Text += fmt.Sprintf(" (no budget helps, since the known issue %q prevents the other "+
				"checks)", issue)
			u.ToDo = "fix the known issue, or leave out the faults or settings that cause it"
		} else if l.Outcomes.Shortfall(0, 0) != "" { // no number of such runs is enough
			u.ToDo, u.Details = removeCause, l.Undecided()
		} else if len(l.whyMissing) > 0 { // the search has not used its budget
			return nil
		}
		return []Uncertainty{u}
	}
	for _, reason := range recurringReasons(runs) {
		if !reason.known {
			all = append(all, Uncertainty{ToDo: removeCause, Details: l.Undecided(),
				Text: fmt.Sprintf("%v runs had no verdict for the same reason", reason.rate),
				Accept: fmt.Sprintf("To accept it, list it as a known issue with failure: %q",
					reason.name)})
		}
	}
	return all
}

// blockingIssue returns a known issue that left most of the runs without a verdict, or "".
func blockingIssue(runs []*Run) string {
	const fewestRuns = 3
	counts := map[string]int{}
	for _, r := range runs {
		if r.Outcome != failure.Unknown || len(r.Problems) == 0 {
			continue
		}
		issue := r.Problems[0].Known
		counts[issue]++
		if counts[issue] >= fewestRuns && 2*counts[issue] > len(runs) {
			return issue
		}
	}
	return ""
}

// recurringReason is a reason for no verdict that is tracked like a failure.
type recurringReason struct {
	name  cause.ID
	rate  confidence.Rate
	known bool // a known issue explains it in every run
}

// recurringReasons returns the reasons for no verdict that keep recurring in the runs of a search.
func recurringReasons(runs []*Run) (all []recurringReason) {
	runsMade, runsWith := 0, map[cause.ID]int{}
	for _, r := range runs {
		if r.Outcome != failure.NotRun {
			runsMade++
		}
		if name := failure.Reason(r.Problems); !name.IsZero() && r.Search {
			reason := collect.FindOrAdd(&all, recurringReason{name: name, known: true},
				func(o recurringReason) bool { return o.name == name })
			runsWith[name]++
			reason.known = reason.known && r.Problems[0].Known != ""
		}
	}
	for i := range all {
		all[i].rate = confidence.Rate{Failed: runsWith[all[i].name], Runs: runsMade}
	}
	return slices.DeleteFunc(all, func(r recurringReason) bool { return !r.rate.Recurs() })
}

// outcomeOfLine returns the outcome of summed runs. A few runs without a verdict do not matter.
func outcomeOfLine(runs failure.Tally, tooLittleEvidence bool) failure.Outcome {
	switch worst := runs.Worst(); {
	case worst == failure.Invalid, worst == failure.Failed, worst == failure.NotRun:
		return worst
	case tooLittleEvidence, runs.Decided() == 0:
		return failure.Unknown
	case worst != failure.Unknown:
		return worst
	case runs[failure.Known] > 0:
		return failure.Known
	}
	return failure.Valid
}

// OutcomeOf returns the outcome that tables show for a group of an earlier night.
func OutcomeOf(g *NightGroup) failure.Outcome {
	runs := failure.Tally(g.Runs)
	if !g.Search && g.PlanOf.IsZero() {
		return runs.Worst()
	}
	return outcomeOfLine(runs, g.Search && runs.Shortfall(failure.MinRuns, 0) != "")
}

// IsInconclusive reports whether the line folds runs of a saved plan or a regression file, none of
// which has a verdict. The night's verdict ignores such a line. It uses the state of the plan's
// failure, or the file's other runs, instead.
func (l *Line) IsInconclusive() bool {
	return l.IsFolded() && !l.Search && (l.Outcome == failure.Unknown || l.Outcome == failure.NotRun)
}

// Undecided says how many runs had no verdict, or were no evidence, for which reason, the most
// frequent reason first.
func (l *Line) Undecided() (all []string) {
	const maxReasons = 10
	reasons := collect.SortedKeys(l.undecided)
	slices.SortStableFunc(reasons, func(a, b string) int { return l.undecided[b] - l.undecided[a] })
	lack := " without a verdict"
	if !l.Search {
		lack = " without evidence"
	}
	others := 0
	for i, why := range reasons {
		if i < maxReasons {
			all = append(all, phrase.Count(l.undecided[why], l.unit())+lack+": "+l.examples[why])
		} else {
			others += l.undecided[why]
		}
	}
	if others > 0 {
		all = append(all, phrase.Count(others, l.unit())+lack+" for other reasons")
	}
	return all
}

// whyUndecided returns why a run has no verdict: a reason that similar runs share, and its wording
// in this run.
func (r *Run) whyUndecided() (reason, example string) {
	switch {
	case r.WhyInconclusive != "":
		reason = r.WhyInconclusive
	case len(r.Problems) == 0:
		reason = cmp.Or(strings.Join(r.Why, "; "), "no reason was recorded")
	case r.Problems[0].Known != "":
		reason = "the run showed a known issue, and other promises were undecided"
	default:
		p := &r.Problems[0]
		text := phrase.FirstLine(p.Text)
		if !class.Class(p.Class).NamesUntested() {
			return p.Checker + ": " + p.Class, p.Checker + ": " + cmp.Or(p.Headline, text, p.Class)
		}
		reason = p.Checker + ": " + text
	}
	return reason, reason
}
