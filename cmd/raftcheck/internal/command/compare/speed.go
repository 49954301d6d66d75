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
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// maxAtOnce returns how many runs may be in progress while speed is measured: one for each CPU, and
// at least two. The runs of a pair then execute side by side, under the same conditions.
func maxAtOnce() int { return max(2, int(cgroup.CPUs())) }

// hasCapacityForPair reports whether both runs of another pair that measures speed can begin now.
// The first pair runs alone, in case a build fails to start.
func (c *comparer) hasCapacityForPair() bool {
	return len(c.inProgress) == 0 ||
		len(c.randomPairs) > 0 && 2*len(c.inProgress)+2 <= c.campaign.AtOnce
}

// needsSpeedPair reports whether another random pair may change what is known about speed.
func (c *comparer) needsSpeedPair() bool {
	switch undecided := len(c.randomPairs) - len(c.completePairs()); {
	case c.startErr != nil, c.outOfBudget,
		confidence.IsFutile(undecided, len(c.randomPairs)-undecided):
		return false
	case c.randomPairsBegun-undecided >= c.opts.MaxPairs: // a pair without a verdict is replaced
		return false
	}
	return c.opts.AllPairs || len(c.randomPairs) < failure.MinRuns ||
		c.speedComparison().Verdict == tooFew
}

// nextForMetrics returns the first run of a pair that measures speed or failover, or nil. The two
// take turns while both are undecided, so that neither uses up the budget.
func (c *comparer) nextForMetrics() *campaign.Job {
	first, second := c.nextForSpeed, c.nextForFailover
	if c.failover.pairsBegun < c.randomPairsBegun {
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
	limit := max(c.randomPairSettings.TimeLimit, c.settingsForOld(c.randomPairSettings).TimeLimit)
	if c.outOfBudget = !c.fitsBudget(limit); c.outOfBudget {
		return nil
	}
	return c.nextRandomPair()
}

// completePairs returns the reports of the random pairs that measure speed.
func (c *comparer) completePairs() (pairs [][2]*report.Report) {
	for _, p := range c.randomPairs {
		if isComplete(p.runs[oldSide]) && isComplete(p.runs[newSide]) {
			pairs = append(pairs, [2]*report.Report{p.runs[oldSide].Report, p.runs[newSide].Report})
		}
	}
	return pairs
}

// speedComparison returns the comparison of the metrics alone. Its verdict is "no worse" only if
// each metric with a bound is shown to be within it.
func (c *comparer) speedComparison() *comparison {
	pairs := c.completePairs()
	r := &comparison{Schema: 1, Old: c.sides[oldSide].name, New: c.sides[newSide].name,
		Pairs: len(pairs), Undecided: len(c.randomPairs) - len(pairs), Tolerance: c.opts.Tolerance,
		Margin: c.opts.Margin, Promises: []promiseChange{}, Metrics: []metricChange{},
		PairsPlanned: c.opts.MaxPairs, Budget: c.opts.Budget, command: c.command,
		OldBuild: c.sides[oldSide].identity, NewBuild: c.sides[newSide].identity,
		OutOfBudget: c.outOfBudget || !c.fitsBudget(0) && len(c.randomPairs) < c.opts.MaxPairs}
	r.underFaults = slices.ContainsFunc(pairs,
		func(p [2]*report.Report) bool { return len(p[newSide].Faults) > 0 })
	measured := slices.DeleteFunc(speedMetrics(r.underFaults),
		func(m metric) bool { return m.samples(pairs) == nil })
	level := significanceLevel / float64(max(len(measured), 1))
	r.PairsNeeded = max(stats.PairsFor(level), min(failure.MinRuns, c.opts.MaxPairs))
	if !c.opts.AllPairs {
		const fullLevelPairs = 8
		level = repeatedTestLevel(level, fullLevelPairs, len(pairs))
	}
	undecided := r.Pairs < r.PairsNeeded || len(measured) == 0
	for _, m := range measured {
		change := m.compare(m.samples(pairs), r.Tolerance, m.marginFor(r.underFaults, r.Margin), level)
		r.Metrics = append(r.Metrics, change)
		undecided = undecided || change.Undecided
		if change.Worse {
			r.Worse = append(r.Worse, fmt.Sprintf("%s is worse by more than %g %%", m.name, 100*r.Tolerance))
		}
	}
	r.conclude()
	if r.Verdict == noWorse && undecided {
		r.Verdict = tooFew
	}
	return r
}

// repeatedTestLevel returns the significance level of a test that is repeated after each pair. Each
// repetition is another chance for a false alarm, so the level falls once there are more than
// fullLevelPairs pairs.
func repeatedTestLevel(level float64, fullLevelPairs, pairs int) float64 {
	return level * math.Pow(min(float64(fullLevelPairs)/float64(pairs), 1), 3)
}

// pairsToDecide estimates how many pairs with a verdict would decide speed.
func (r *comparison) pairsToDecide() int {
	n := max(r.PairsNeeded, r.Pairs+1)
	for _, m := range r.Metrics {
		if m.Undecided && r.Pairs >= r.PairsNeeded {
			n = max(n, cmp.Or(m.PairsToDecide, 2*r.Pairs))
		}
	}
	return n
}

// whySpeedIsUndecided says why the pairs do not decide speed.
func (r *comparison) whySpeedIsUndecided() string {
	pairs := phrase.Count(r.Pairs, "pair")
	for _, m := range r.Metrics {
		if m.Undecided && r.Pairs >= r.PairsNeeded && m.SlowerAtMost != nil {
			return fmt.Sprintf("after %s of runs, %s", pairs, m.whyUndecided())
		}
	}
	return fmt.Sprintf("speed was measured in %s of runs, but at least %d pairs are needed",
		pairs, r.PairsNeeded)
}

// whyUndecided describes an upper bound that is too high.
func (m *metricChange) whyUndecided() string {
	return fmt.Sprintf("the %s may still be up to %.0f %% worse in NEW, and only %.4g %% would pass",
		m.label, math.Ceil(100**m.SlowerAtMost), 100*m.margin)
}

// speedText describes the speed of a NEW that is shown to be no slower.
func (r *comparison) speedText() string {
	slowdown := 0.0
	for _, m := range r.Metrics {
		if m.marginRule == withinMargin && m.SlowerAtMost != nil {
			slowdown = max(slowdown, *m.SlowerAtMost)
		}
	}
	return boundText(slowdown, r.Pairs)
}

// boundText describes the upper bound of a slowdown.
func boundText(slowdown float64, pairs int) string {
	return fmt.Sprintf("at most %.0f %% slower (95 %% confidence) in %s",
		math.Ceil(max(100*slowdown-1e-9, 0)), phrase.Count(pairs, "pair"))
}
