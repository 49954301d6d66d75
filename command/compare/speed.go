package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// maxAtOnce returns how many runs may be in progress while speed is measured: one for each CPU, and
// at least two. The runs of a pair then execute side by side, under the same conditions.
func maxAtOnce() int { return max(2, int(cgroup.CPUs())) }

// hasCapacityForPair reports whether both runs of another pair that measures speed can begin now.
// The first pair runs alone, in case a build fails to start.
func (g *gate) hasCapacityForPair() bool {
	return len(g.inProgress) == 0 ||
		len(g.randomPairs) > 0 && 2*len(g.inProgress)+2 <= g.campaign.AtOnce
}

// needsSpeedPair reports whether another random pair may change what is known about speed.
func (g *gate) needsSpeedPair() bool {
	switch incomplete := len(g.randomPairs) - len(g.completePairs()); {
	case g.startErr != nil, g.outOfBudget,
		confidence.IsFutile(incomplete, len(g.randomPairs)-incomplete):
		return false
	case g.speedSeries.begun-incomplete >= g.opts.MaxPairs: // a pair without a verdict is replaced
		return false
	}
	return g.opts.AllPairs || len(g.randomPairs) < failure.MinRuns ||
		g.hasOpenGap(&g.speedSeries) ||
		g.speedComparison().Verdict == tooFew
}

// nextOfSeries returns the first run of a pair that measures speed or failover, or tests a further
// workload, or nil. They take turns, so that none uses up the budget.
func (g *gate) nextOfSeries() *campaign.Job {
	type turn struct {
		begun int
		next  func() *campaign.Job
	}
	turns := []turn{{g.speedSeries.begun, g.nextForSpeed}, {g.failover.begun, g.nextForFailover},
		{g.workloadPairsBegun(), g.nextForWorkloads}}
	slices.SortStableFunc(turns, func(a, b turn) int { return a.begun - b.begun })
	for _, t := range turns {
		if job := t.next(); job != nil {
			return job
		}
	}
	return nil
}

// nextForSpeed returns the first run of a random pair, or nil if none is needed or there is no
// time.
func (g *gate) nextForSpeed() *campaign.Job {
	if !g.needsSpeedPair() {
		return nil
	}
	limit := max(g.randomPairSettings.TimeLimit, g.settingsForOld(g.randomPairSettings).TimeLimit)
	if g.outOfBudget = !g.fitsBudget(limit); g.outOfBudget {
		return nil
	}
	plan := run.Plan{Config: g.randomPairSettings}
	plan.Config.Seed += uint64(g.speedSeries.begun)
	return g.beginPair(plan, &g.speedSeries)
}

// completePairs returns the reports of the random pairs that measure speed.
func (g *gate) completePairs() (pairs [][2]*runreport.Report) {
	for _, p := range g.randomPairs {
		if isComplete(p.runs[oldSide]) && isComplete(p.runs[newSide]) {
			pairs = append(pairs, [2]*runreport.Report{p.runs[oldSide].Report, p.runs[newSide].Report})
		}
	}
	return pairs
}

// speedComparison returns the comparison of the metrics alone. Its verdict is "no worse" only if
// each metric with a bound is shown to be within it.
func (g *gate) speedComparison() *comparison {
	pairs := g.completePairs()
	r := &comparison{Schema: 1, Old: g.sides[oldSide].name, New: g.sides[newSide].name,
		Pairs: len(pairs), Undecided: len(g.randomPairs) - len(pairs), Tolerance: g.opts.Tolerance,
		Margin: g.opts.Margin, Promises: []promiseChange{}, Metrics: []metricChange{},
		PairsPlanned: g.opts.MaxPairs, Budget: g.opts.Budget,
		OldBuild: g.sides[oldSide].identity, NewBuild: g.sides[newSide].identity,
		OutOfBudget: g.outOfBudget || !g.fitsBudget(0) && len(g.randomPairs) < g.opts.MaxPairs}
	r.underFaults = slices.ContainsFunc(pairs,
		func(p [2]*runreport.Report) bool { return len(p[newSide].Faults) > 0 })
	measured := slices.DeleteFunc(speedMetrics(r.underFaults),
		func(m metric) bool { return m.samples(pairs) == nil })
	level := significanceLevel / float64(max(len(measured), 1))
	r.PairsNeeded = max(stats.PairsFor(level), min(failure.MinRuns, g.opts.MaxPairs))
	if !g.opts.AllPairs {
		const fullLevelPairs = 8
		level = repeatedTestLevel(level, fullLevelPairs, len(pairs))
	}
	isOpen := r.Pairs < r.PairsNeeded || len(measured) == 0
	for _, m := range measured {
		change := m.compare(m.samples(pairs), r.Tolerance, m.marginFor(r.underFaults, r.Margin), level)
		r.Metrics = append(r.Metrics, change)
		isOpen = isOpen || change.Undecided
	}
	switch {
	case len(worseMetrics(r.Metrics)) > 0:
		r.Verdict = worse
	case isOpen:
		r.Verdict = tooFew
	default:
		r.Verdict = noWorse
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
	return fmt.Sprintf("it was measured in %s of runs, but at least %d pairs are needed",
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
