package compare

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// tooFew is the verdict if there are too few runs for a conclusion.
const tooFew = "too few runs"

// significanceLevel is the accepted probability of a false alarm, for all figures together.
const significanceLevel = 0.05

// comparison is the result of comparing two builds. docs/NIGHTS.md describes its JSON.
type comparison struct {
	Schema int    `json:"schema"`
	Old    string `json:"old"`
	New    string `json:"new"`
	// Pairs counts the plans for which both runs had a verdict, and Undecided the other plans. Needed
	// is the number of pairs required before any difference can be distinguished from chance.
	Pairs     int `json:"pairs"`
	Needed    int `json:"needed"`
	Undecided int `json:"undecided"`
	// Early reports that the answer was clear before all pairs ran.
	Early     bool    `json:"early,omitempty"`
	Tolerance float64 `json:"tolerance"`
	// Planned is the maximum number of pairs. OutOfBudget reports that Budget left no time for a run.
	Planned     int           `json:"planned"`
	Budget      time.Duration `json:"budget_ns,omitempty"`
	OutOfBudget bool          `json:"out_of_budget,omitempty"`
	// Worse lists what NEW does worse. Verdict is "no worse", "worse" or "too few runs".
	Verdict  string          `json:"verdict"`
	Worse    []string        `json:"worse"`
	Failures []failureChange `json:"failures,omitempty"`
	Promises []promiseChange `json:"promises"`
	Figures  []figureChange  `json:"figures"`
}

// failureChange says in how many runs of each build a failure occurred. One failure may break
// several promises.
type failureChange struct {
	Name     string `json:"failure"`
	OldShown int    `json:"old_shown"`
	OldRuns  int    `json:"old_runs"`
	NewShown int    `json:"new_shown"`
	NewRuns  int    `json:"new_runs"`
	// Worse reports that the failure breaks a promise that OLD keeps, or keeps more often.
	Worse bool `json:"worse"`
	// Page is the report of a run that shows the failure, if possible a run of NEW.
	Page string `json:"page,omitempty"`

	// The other fields are set after a search, where the counts above are those of replays. Found
	// counts the other runs that showed the failure, and Undecided the pairs without a verdict.
	Origin    string `json:"origin,omitempty"`
	Found     int    `json:"found,omitempty"`
	Undecided int    `json:"undecided,omitempty"`
	// Run is the directory of Page, and Upgrade reports that the run has an upgrade.
	Run     string `json:"run,omitempty"`
	Upgrade bool   `json:"upgrade,omitempty"`
	// Keep is the command that makes a regression file, and Entry the entry for the known issues.
	Keep  string `json:"keep,omitempty"`
	Entry string `json:"known_entry,omitempty"`
}

// promiseChange says in how many runs of each build a promise was broken, and in how many runs the
// promise was judged. Chance is the p-value of Fisher's exact test.
type promiseChange struct {
	Property  string  `json:"property"`
	OldBroken int     `json:"old_broken"`
	OldJudged int     `json:"old_judged"`
	NewBroken int     `json:"new_broken"`
	NewJudged int     `json:"new_judged"`
	Chance    float64 `json:"chance"`
	Worse     bool    `json:"worse"`
	// Runs has the directory of a run that broke the promise, if possible a run of NEW.
	Runs []string `json:"runs,omitempty"`
}

// result evaluates the runs.
func (c *comparer) result() *comparison {
	r := &comparison{Schema: 1, Old: c.sides[0].name, New: c.sides[1].name, Worse: []string{},
		Tolerance: c.opts.Tolerance, Promises: c.promises(), Figures: []figureChange{},
		Early: c.early, Planned: c.opts.Pairs, Budget: c.opts.Budget, OutOfBudget: c.outOfBudget}
	r.Failures = c.failures(r.Promises)
	for _, p := range r.Promises {
		switch {
		case !p.Worse:
		case p.OldJudged == 0:
			r.Worse = append(r.Worse, "it breaks a promise on which OLD was not judged: "+p.Property)
		case p.OldBroken == 0:
			r.Worse = append(r.Worse, "it breaks a promise that OLD does not: "+p.Property)
		default:
			r.Worse = append(r.Worse, "it breaks a promise more often: "+p.Property)
		}
	}
	var pairs [][2]*report.Report
	for i := range min(len(c.runs[0]), len(c.runs[1])) { // OLD may have one run more
		if a, b := c.runs[0][i], c.runs[1][i]; isComplete(a) && isComplete(b) {
			pairs = append(pairs, [2]*report.Report{a.Report, b.Report})
		} else {
			r.Undecided++
		}
	}
	r.Pairs = len(pairs)
	measured := figures()
	measured = slices.DeleteFunc(measured, func(f figure) bool {
		return !slices.ContainsFunc(pairs, func(p [2]*report.Report) bool {
			return f.measure(p[0]) > 0 && f.measure(p[1]) > 0
		})
	})
	levelPerFigure := significanceLevel / float64(max(len(measured), 1))
	r.Needed = stats.PairsFor(levelPerFigure)
	for _, f := range measured {
		change := f.compare(pairs, max(c.opts.Pairs-len(pairs), 0), r.Tolerance, levelPerFigure)
		r.Figures = append(r.Figures, change)
		if change.Worse {
			r.Worse = append(r.Worse, fmt.Sprintf("%s is worse by more than %g %%", f.name, 100*r.Tolerance))
		}
	}
	switch {
	case len(r.Worse) > 0:
		r.Verdict = "worse"
	case r.Pairs < r.Needed && !c.early:
		r.Verdict = tooFew
	default:
		r.Verdict = "no worse"
	}
	return r
}

// failures compares how often each failure occurred. It names failures as a suite does.
func (c *comparer) failures(promises []promiseChange) (all []failureChange) {
	s := &report.Suite{}
	sides := [][]run.Result{slices.Concat(c.runs[0], c.extraRuns), c.runs[1]}
	decided := [2]int{}
	worse := map[string]bool{} // the directories of runs that show what NEW does worse
	for _, p := range promises {
		for _, dir := range p.Runs {
			worse[dir] = worse[dir] || p.Worse
		}
	}
	for i, runs := range sides {
		for _, r := range runs {
			if !hasVerdict(r) {
				continue
			}
			decided[i]++
			row := report.SuiteRun{Outcome: r.Outcome(), System: sideNames[i], Group: sideNames[i],
				Name: r.Report.Run.Dir, Dir: r.Report.Run.Dir, Link: r.Report.Run.Dir}
			row.Tell(r.Report)
			s.Runs = append(s.Runs, row)
		}
	}
	for _, f := range s.Sum() {
		at := slices.IndexFunc(all, func(o failureChange) bool { return o.Name == f.Title })
		if at < 0 {
			at = len(all)
			all = append(all, failureChange{Name: f.Title, OldRuns: decided[0], NewRuns: decided[1]})
		}
		change := &all[at]
		if f.System == sideNames[0] {
			change.OldShown = f.Shown
			change.Page = cmp.Or(change.Page, f.Page())
		} else {
			change.NewShown, change.Page = f.Shown, f.Page()
			change.Worse = slices.ContainsFunc(f.Runs, func(run string) bool { return worse[run] })
		}
	}
	for i := range all { // in one build, a failure may be only a symptom of another failure
		f := &all[i]
		f.OldShown = cmp.Or(f.OldShown, runsWithSymptom(s, sideNames[0], f.Name))
		f.NewShown = cmp.Or(f.NewShown, runsWithSymptom(s, sideNames[1], f.Name))
	}
	return all
}

// runsWithSymptom counts the runs of a side that have a symptom of the named failure.
func runsWithSymptom(s *report.Suite, side, failure string) (n int) {
	for _, r := range s.Runs {
		if r.System == side && slices.ContainsFunc(r.Problems, func(p report.Problem) bool {
			return p.Failure() == failure
		}) {
			n++
		}
	}
	return n
}

// promises compares how often each promise was broken. If only NEW breaks a promise, NEW is worse
// regardless of chance: the run proves that NEW can break it.
func (c *comparer) promises() []promiseChange {
	all := []promiseChange{}
	if c.onlySpeed {
		return all
	}
	for i, runs := range [][]run.Result{slices.Concat(c.runs[0], c.extraRuns), c.runs[1]} {
		for _, r := range runs {
			if r.Report == nil {
				continue
			}
			for _, row := range r.Report.Properties {
				at := slices.IndexFunc(all, func(p promiseChange) bool { return p.Property == row.Property })
				if at < 0 {
					at = len(all)
					all = append(all, promiseChange{Property: row.Property})
				}
				broken, judged := &all[at].OldBroken, &all[at].OldJudged
				if i == 1 {
					broken, judged = &all[at].NewBroken, &all[at].NewJudged
				}
				if row.Validity == check.Invalid {
					if *broken++; *broken == 1 { // the runs of NEW come last
						all[at].Runs = []string{r.Report.Run.Dir}
					}
				}
				if row.Validity == check.Invalid || row.Validity == check.Valid && !r.Cut {
					*judged++
				}
			}
		}
	}
	for i := range all {
		p := &all[i]
		p.Chance = stats.Fisher(p.OldBroken, p.OldJudged, p.NewBroken, p.NewJudged)
		p.Worse = p.NewBroken > 0 && (p.OldBroken == 0 || p.Chance < significanceLevel)
	}
	return all
}

// exitCode returns the exit code for the verdict.
func (r *comparison) exitCode() int {
	switch r.Verdict {
	case "worse":
		return exit.Invalid
	case "no worse":
		return exit.Valid
	}
	return exit.Unknown
}
