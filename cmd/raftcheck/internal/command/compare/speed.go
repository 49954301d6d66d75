package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/stats"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// maxAtOnce returns the maximum number of runs of pairs that measure speed at once: a run for each
// CPU, and at least a pair. The two runs of a pair then have the same conditions.
func maxAtOnce() int { return max(2, int(cgroup.CPUs())) }

// hasRoomForPair reports whether both runs of another pair that measures speed can begin now. The
// first pair runs alone, since a build may not start.
func (c *comparer) hasRoomForPair() bool {
	return len(c.inProgress) == 0 || len(c.drawn) > 0 && 2*len(c.inProgress)+2 <= c.campaign.AtOnce
}

// needsSpeedPair reports whether another random pair may change what is known about speed.
func (c *comparer) needsSpeedPair() bool {
	switch undecided := len(c.drawn) - len(c.completePairs()); {
	case c.startErr != nil, c.outOfBudget, failure.IsFutile(undecided, len(c.drawn)-undecided):
		return false
	case c.drawnBegun-undecided >= c.opts.Pairs: // a pair without a verdict is replaced
		return false
	}
	return c.opts.AllPairs || len(c.drawn) < failure.MinRuns || c.speed().Verdict == tooFew
}

// nextForFigures returns the first run of a pair that measures speed or failover, or nil. The two
// take turns while both are undecided, so that neither uses up the budget.
func (c *comparer) nextForFigures() *campaign.Job {
	first, second := c.nextForSpeed, c.nextForFailover
	if c.failover.begun < c.drawnBegun {
		first, second = second, first
	}
	if job := first(); job != nil {
		return job
	}
	return second()
}

// nextForSpeed returns the first run of a random pair, or nil if none is needed or there is no
// time.
func (c *comparer) nextForSpeed() *campaign.Job {
	if !c.needsSpeedPair() {
		return nil
	}
	limit := max(c.drawnSettings.TimeLimit, c.onOld(c.drawnSettings).TimeLimit)
	if c.outOfBudget = !c.fits(limit); c.outOfBudget {
		return nil
	}
	return c.nextDrawn()
}

// completePairs returns the reports of the random pairs that measure speed.
func (c *comparer) completePairs() (pairs [][2]*report.Report) {
	for _, p := range c.drawn {
		if isComplete(p.runs[oldSide]) && isComplete(p.runs[newSide]) {
			pairs = append(pairs, [2]*report.Report{p.runs[oldSide].Report, p.runs[newSide].Report})
		}
	}
	return pairs
}

// speed returns the comparison of the figures alone. Its verdict is "no worse" only if each figure
// with a bound is shown to be within it.
func (c *comparer) speed() *comparison {
	pairs := c.completePairs()
	r := &comparison{Schema: 1, Old: c.sides[oldSide].name, New: c.sides[newSide].name,
		Pairs: len(pairs), Undecided: len(c.drawn) - len(pairs), Tolerance: c.opts.Tolerance,
		Margin: c.opts.Margin, Promises: []promiseChange{}, Figures: []figureChange{},
		Planned: c.opts.Pairs, Budget: c.opts.Budget, command: c.command,
		OldBuild: c.sides[oldSide].identity, NewBuild: c.sides[newSide].identity,
		OutOfBudget: c.outOfBudget || !c.fits(0) && len(c.drawn) < c.opts.Pairs}
	r.underFaults = slices.ContainsFunc(pairs,
		func(p [2]*report.Report) bool { return len(p[newSide].Faults) > 0 })
	measured := slices.DeleteFunc(figures(r.underFaults),
		func(f figure) bool { return f.samples(pairs) == nil })
	level := significanceLevel / float64(max(len(measured), 1))
	r.Needed = max(stats.PairsFor(level), min(failure.MinRuns, c.opts.Pairs))
	if !c.opts.AllPairs {
		const firstLook = 8
		level = levelAtLook(level, firstLook, len(pairs))
	}
	open := r.Pairs < r.Needed || len(measured) == 0
	for _, f := range measured {
		change := f.compare(f.samples(pairs), r.Tolerance, f.marginFor(r.underFaults, r.Margin), level)
		if r.Figures, open = append(r.Figures, change), open || change.Open; change.Worse {
			r.Worse = append(r.Worse, fmt.Sprintf("%s is worse by more than %g %%", f.name, 100*r.Tolerance))
		}
	}
	if r.conclude(); r.Verdict == noWorse && open {
		r.Verdict = tooFew
	}
	return r
}

// levelAtLook returns the significance level of a test that is repeated after each pair from
// firstLook on. Each further look is another chance for a false alarm.
func levelAtLook(level float64, firstLook, pairs int) float64 {
	return level * math.Pow(min(float64(firstLook)/float64(pairs), 1), 3)
}

// pairsToSettle estimates how many pairs with a verdict would settle speed.
func (r *comparison) pairsToSettle() int {
	n := max(r.Needed, r.Pairs+1)
	for _, f := range r.Figures {
		if f.Open && r.Pairs >= r.Needed {
			n = max(n, cmp.Or(f.ToTell, 2*r.Pairs))
		}
	}
	return n
}

// whySpeedIsOpen says why the pairs do not settle speed.
func (r *comparison) whySpeedIsOpen() string {
	pairs := phrase.Count(r.Pairs, "pair")
	for _, f := range r.Figures {
		if f.Open && r.Pairs >= r.Needed && f.AtMost != nil {
			return fmt.Sprintf("after %s of runs, %s", pairs, f.whyOpen())
		}
	}
	return fmt.Sprintf("speed was measured in %s of runs, but at least %d pairs are needed",
		pairs, r.Needed)
}

// whyOpen describes an upper bound that is too high.
func (f *figureChange) whyOpen() string {
	return fmt.Sprintf("the %s may still be up to %.0f %% worse in NEW, and only %.4g %% would pass",
		f.label, math.Ceil(100**f.AtMost), 100*f.margin)
}

// speedText describes the speed of a NEW that is shown to be no slower.
func (r *comparison) speedText() string {
	most := 0.0
	for _, f := range r.Figures {
		if f.bound == withinMargin && f.AtMost != nil {
			most = max(most, *f.AtMost)
		}
	}
	return boundText(most, r.Pairs)
}

// boundText describes the upper bound of a slowdown.
func boundText(most float64, pairs int) string {
	return fmt.Sprintf("at most %.0f %% slower (95 %% confidence) in %s",
		math.Ceil(max(100*most-1e-9, 0)), phrase.Count(pairs, "pair"))
}
