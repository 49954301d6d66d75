package program

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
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

// level is the probability of a false alarm, for all figures together.
const level = 0.05

// comparison is the result of comparing two builds. docs/CI.md describes its JSON.
type comparison struct {
	Schema int    `json:"schema"`
	Old    string `json:"old"`
	New    string `json:"new"`
	// Pairs counts the plans for which both runs had a verdict. Needed is the number of pairs required
	// before any difference can be distinguished from chance.
	Pairs     int `json:"pairs"`
	Needed    int `json:"needed"`
	Undecided int `json:"undecided"`
	// Early reports that the answer was clear before all pairs ran.
	Early     bool    `json:"early,omitempty"`
	Tolerance float64 `json:"tolerance"`
	// Worse lists what NEW does worse. Verdict is "no worse", "worse" or "too few runs".
	Verdict  string          `json:"verdict"`
	Worse    []string        `json:"worse"`
	Failures []failureChange `json:"failures,omitempty"`
	Promises []promiseChange `json:"promises"`
	Figures  []figureChange  `json:"figures"`
}

// failureChange says in how many runs a failure occurred, which may break several promises.
type failureChange struct {
	Name     string `json:"failure"`
	OldShown int    `json:"old_shown"`
	OldRuns  int    `json:"old_runs"`
	NewShown int    `json:"new_shown"`
	NewRuns  int    `json:"new_runs"`
	// Worse reports that it breaks a promise that OLD keeps, or keeps more often.
	Worse bool `json:"worse"`
	// Page is the report of a run that shows it, if possible of NEW.
	Page string `json:"page,omitempty"`
}

// promiseChange says in how many runs a promise was broken, and in how many it was checked.
type promiseChange struct {
	Property  string  `json:"property"`
	OldBroken int     `json:"old_broken"`
	OldJudged int     `json:"old_judged"`
	NewBroken int     `json:"new_broken"`
	NewJudged int     `json:"new_judged"`
	Chance    float64 `json:"chance"`
	Worse     bool    `json:"worse"`
	// Runs are the directories of a run that shows it: one that broke the promise, if possible of NEW.
	Runs []string `json:"runs,omitempty"`
}

// figureChange compares a figure over the pairs. Changes are relative: 0.1 is 10 % more.
type figureChange struct {
	Name   string  `json:"figure"`
	Old    float64 `json:"old_median"`
	New    float64 `json:"new_median"`
	Change float64 `json:"change"`
	// Paired is the median of OLD with the change of the pairs applied. The median of NEW may differ
	// from it, since it can belong to another plan.
	Paired float64 `json:"new_paired"`
	// Low and High are the 95 % confidence interval of the change; nil if there are too few pairs.
	Low  *float64 `json:"low,omitempty"`
	High *float64 `json:"high,omitempty"`
	// Chance is the probability of pairs like these if NEW is slower by no more than the tolerance.
	Chance float64 `json:"chance"`
	Worse  bool    `json:"worse"`
	// ToTell estimates how many pairs would be conclusive, if NEW seems too slow but that may be
	// chance.
	ToTell int `json:"pairs_to_tell,omitempty"`
	// Runs are the directories of the pair in which NEW did worst, that of OLD first.
	Runs []string `json:"runs,omitempty"`

	figure
	open bool // if all other pairs were much slower, NEW would be worse
}

// figure is a measurement of each run.
type figure struct {
	name string
	more bool                         // larger values are better
	of   func(*report.Report) float64 // 0 if it was not observed
	show func(float64) string
}

func figures() []figure {
	length := func(of func(*report.Report) time.Duration) func(*report.Report) float64 {
		return func(r *report.Report) float64 { return of(r).Seconds() }
	}
	perSecond := func(x float64) string { return fmt.Sprintf("%.0f/s", x) }
	seconds := func(x float64) string {
		return time.Duration(x * 1e9).Round(10 * time.Microsecond).String()
	}
	return []figure{
		{"throughput", true, func(r *report.Report) float64 { return r.Figures.Rate }, perSecond},
		{"latency, median", false, length(func(r *report.Report) time.Duration {
			return r.Figures.Total.P50
		}), seconds},
		{"latency, p99", false, length(func(r *report.Report) time.Duration {
			return r.Figures.Total.P99
		}), seconds},
		{"longest time without a success", false, length(func(r *report.Report) time.Duration {
			return r.Figures.Unavailable.Length()
		}), seconds},
		{"back to work after the last heal", false, length(recovered), seconds},
	}
}

// recovered returns how long the slowest key or node took after the last heal; 0 if there were no
// faults.
func recovered(r *report.Report) time.Duration {
	for _, row := range r.Properties {
		var details struct {
			Slowest time.Duration `json:"slowest_ns"`
		}
		if row.Checker == (check.Recovery{}).Name() && json.Unmarshal(row.Details, &details) == nil {
			return details.Slowest
		}
	}
	return 0
}

// result evaluates the runs.
func (c *comparer) result() *comparison {
	r := &comparison{Schema: 1, Old: c.sides[0].name, New: c.sides[1].name, Worse: []string{},
		Tolerance: float64(c.flags.tolerance), Promises: c.promises(), Figures: []figureChange{},
		Early: c.early}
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
	for i := range c.runs[1] { // OLD may have one run more
		if a, b := c.runs[0][i], c.runs[1][i]; isDecided(a) && isDecided(b) {
			pairs = append(pairs, [2]*report.Report{a.Report, b.Report})
		} else {
			r.Undecided++
		}
	}
	r.Pairs = len(pairs)
	seen := figures()
	seen = slices.DeleteFunc(seen, func(f figure) bool {
		return !slices.ContainsFunc(pairs, func(p [2]*report.Report) bool {
			return f.of(p[0]) > 0 && f.of(p[1]) > 0
		})
	})
	each := level / float64(max(len(seen), 1))
	r.Needed = stats.PairsFor(each)
	for _, f := range seen {
		change := f.compare(pairs, max(c.flags.pairs-len(pairs), 0), r.Tolerance, each)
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
	sides := [][]run.Result{slices.Concat(c.runs[0], c.again), c.runs[1]}
	decided := [2]int{}
	worse := map[string]bool{} // runs that show what NEW does worse
	for _, p := range promises {
		for _, dir := range p.Runs {
			worse[dir] = worse[dir] || p.Worse
		}
	}
	for i, runs := range sides {
		for _, r := range runs {
			if !isDecided(r) {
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
	return all
}

// promises compares how often each promise was broken. If only NEW breaks one, NEW is worse
// regardless of chance: the run proves that it can happen.
func (c *comparer) promises() []promiseChange {
	all := []promiseChange{}
	for i, runs := range [][]run.Result{slices.Concat(c.runs[0], c.again), c.runs[1]} {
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
				if row.Validity == check.Invalid || row.Validity == check.Valid {
					*judged++
				}
			}
		}
	}
	for i := range all {
		p := &all[i]
		p.Chance = stats.Fisher(p.OldBroken, p.OldJudged, p.NewBroken, p.NewJudged)
		p.Worse = p.NewBroken > 0 && (p.OldBroken == 0 || p.Chance < level)
	}
	return all
}

// compare tests whether a figure got worse by more than the tolerance. It compares the ratios of
// the pairs, so that slow and fast plans have equal weight. left is how many pairs are still to
// run.
func (f figure) compare(
	pairs [][2]*report.Report, left int, tolerance, each float64,
) figureChange {
	var was, is, changes, slower []float64
	var worst []string
	for _, p := range pairs {
		a, b := f.of(p[0]), f.of(p[1])
		if a <= 0 || b <= 0 {
			continue
		}
		was, is = append(was, a), append(is, b)
		change := math.Log(b / a)
		changes = append(changes, change)
		if f.more {
			change = -change
		}
		if len(slower) == 0 || change-math.Log1p(tolerance) > slices.Max(slower) {
			worst = []string{p[0].Run.Dir, p[1].Run.Dir}
		}
		slower = append(slower, change-math.Log1p(tolerance))
	}
	middle, low, high := stats.Shift(changes, 0.95)
	c := figureChange{Name: f.name, Old: median(was), New: median(is), Change: math.Expm1(middle),
		Chance: stats.SignedRank(slower), Runs: worst, figure: f}
	rest := slices.Repeat([]float64{math.Inf(1)}, left)
	c.open = stats.SignedRank(slices.Concat(slower, rest)) < each
	c.Paired = c.Old * (1 + c.Change)
	if !math.IsInf(low, 0) {
		c.Low, c.High = new(math.Expm1(low)), new(math.Expm1(high))
	}
	c.Worse = c.Chance < each
	if !c.Worse {
		c.ToTell = stats.PairsToTell(slower, each)
	}
	return c
}

func median(xs []float64) float64 {
	xs = slices.Sorted(slices.Values(xs))
	return (xs[len(xs)/2] + xs[(len(xs)-1)/2]) / 2
}

func (r *comparison) code() int {
	switch r.Verdict {
	case "worse":
		return exit.Invalid
	case "no worse":
		return exit.Valid
	}
	return exit.Unknown
}
