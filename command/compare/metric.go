package compare

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// metric is a measure of performance that each run has, such as throughput.
type metric struct {
	// name identifies the metric in JSON and JUnit. People see label.
	name, label    string
	higherIsBetter bool
	measure        func(*runreport.Report) float64 // returns 0 if the run has no such metric
	format         func(float64) string
	marginRule     marginRule
}

// marginRule selects the margin of a metric. Two thresholds apply to a slowdown: NEW fails if it is
// provably slower by more than the tolerance. If it does not fail, it passes once its slowdown is
// provably within the margin. Until then the metric is undecided.
type marginRule int

const (
	// unbounded is for metrics that come from a single event of a run, and so vary too much for a
	// margin.
	unbounded marginRule = iota
	// withinMargin allows a slowdown of [Options.Margin].
	withinMargin
	// withinDouble allows twice the value of OLD, or [Options.Margin] if that is larger.
	withinDouble
)

// allowedSlowdown returns the largest slowdown that NEW may have, given [Options.Margin].
func (r marginRule) allowedSlowdown(userMargin float64) float64 {
	return [...]float64{
		unbounded:    math.Inf(1),
		withinMargin: userMargin,
		withinDouble: max(userMargin, 1),
	}[r]
}

// speedMetrics returns the metrics of speed, for runs with or without faults.
func speedMetrics(underFaults bool) []metric {
	gap := "longest stall in a run without faults"
	if underFaults {
		gap = "longest outage in a run with faults"
	}
	inSeconds := func(measure func(*runreport.Report) time.Duration) func(*runreport.Report) float64 {
		return func(r *runreport.Report) float64 { return measure(r).Seconds() }
	}
	perSecond := func(x float64) string { return fmt.Sprintf("%.0f/s", x) }
	seconds := func(x float64) string {
		if x >= 1 {
			return formatOutage(x)
		}
		return time.Duration(x * 1e9).Round(10 * time.Microsecond).String()
	}
	return []metric{
		{"throughput", "throughput", true, func(r *runreport.Report) float64 { return r.Figures.Rate },
			perSecond, withinMargin},
		{"latency, median", "median latency", false, inSeconds(func(r *runreport.Report) time.Duration {
			return r.Figures.Total.P50
		}), seconds, withinMargin},
		{"latency, p99", "p99 latency", false, inSeconds(func(r *runreport.Report) time.Duration {
			return r.Figures.Total.P99
		}), seconds, withinDouble},
		{"longest time without a success", gap, false,
			inSeconds(func(r *runreport.Report) time.Duration { return r.Figures.Unavailable.Length() }),
			seconds, unbounded},
		{"back to work after the last heal", "recovery time after the last heal", false,
			inSeconds(recoveryTime), seconds, unbounded},
	}
}

// recoveryTime returns how long the slowest key or node took to work again after the last heal; 0
// if there were no faults.
func recoveryTime(r *runreport.Report) time.Duration {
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

// metricChange compares a metric over the pairs. Changes are relative: 0.1 is 10 % more.
type metricChange struct {
	Name   string  `json:"figure"`
	Old    float64 `json:"old_median"`
	New    float64 `json:"new_median"`
	Change float64 `json:"change"`
	// EstimatedNew is Old * (1 + Change). It can differ from New, since Change is estimated pair by
	// pair, while the two medians can come from different plans.
	EstimatedNew float64 `json:"new_paired"`
	// Low and High are the 95 % confidence interval of the change; nil if there are too few pairs.
	Low  *float64 `json:"low,omitempty"`
	High *float64 `json:"high,omitempty"`
	// PValue is the probability of pairs at least this unfavourable if NEW is slower by no more than
	// the tolerance.
	PValue float64 `json:"chance"`
	Worse  bool    `json:"worse"`
	// SlowerAtMost is the upper bound of the slowdown, with 95 % confidence; nil if there are too few
	// pairs.
	SlowerAtMost *float64 `json:"slower_at_most,omitempty"`
	// Undecided reports that the metric has a margin, and that SlowerAtMost is not yet within it.
	Undecided bool `json:"open,omitempty"`
	// PairsToDecide estimates how many pairs would be conclusive. It is set if the metric is
	// undecided, or if NEW seems slower but that is not proved.
	PairsToDecide int `json:"pairs_to_tell,omitempty"`
	// Runs are the directories of the pair in which NEW did worst, with the run of OLD first.
	Runs []string `json:"runs,omitempty"`

	metric
	measurements []sample
	margin       float64 // see [marginRule.allowedSlowdown]
}

func (m *metricChange) hasMargin() bool { return !math.IsInf(m.margin, 0) }

// worseMetrics returns the metrics in which NEW is shown to be worse.
func worseMetrics(all []metricChange) []metricChange {
	return slices.DeleteFunc(slices.Clone(all), func(m metricChange) bool { return !m.Worse })
}

// worstPair returns the reports of [metricChange.Runs].
func (m *metricChange) worstPair() (links []link) {
	for side, dir := range m.Runs {
		links = append(links, link{"Open the run of " + sideNames[side], failure.PageOf(dir)})
	}
	return links
}

// sample is a measurement on both builds, with the directories of the two runs.
type sample struct {
	onOld, onNew float64
	runs         []string
}

// samples returns a sample for each pair in which both runs have the metric.
func (m metric) samples(pairs [][2]*runreport.Report) (all []sample) {
	for _, p := range pairs {
		if onOld, onNew := m.measure(p[oldSide]), m.measure(p[newSide]); onOld > 0 && onNew > 0 {
			all = append(all, sample{onOld, onNew, []string{p[oldSide].Run.Dir, p[newSide].Run.Dir}})
		}
	}
	return all
}

// compare tests whether a metric got worse by more than the tolerance. It compares the ratios of
// the pairs, so that slow and fast plans have equal weight. levelPerMetric is the significance
// level of this test.
func (m metric) compare(samples []sample, tolerance, margin, levelPerMetric float64) metricChange {
	var olds, news, logRatios, logExcess []float64
	var worst []string
	for _, s := range samples {
		onOld, onNew := s.onOld, s.onNew
		olds, news = append(olds, onOld), append(news, onNew)
		logRatio := math.Log(onNew / onOld)
		logRatios = append(logRatios, logRatio)
		logSlowdown := logRatio
		if m.higherIsBetter {
			logSlowdown = -logRatio
		}
		if len(logExcess) == 0 || logSlowdown-math.Log1p(tolerance) > slices.Max(logExcess) {
			worst = s.runs
		}
		logExcess = append(logExcess, logSlowdown-math.Log1p(tolerance))
	}
	shift, low, high := stats.Shift(logRatios, 0.95)
	c := metricChange{Name: m.name, Old: median(olds), New: median(news), Change: math.Expm1(shift),
		PValue: stats.SignedRank(logExcess), Runs: worst, metric: m, measurements: samples,
		margin: margin}
	c.EstimatedNew = c.Old * (1 + c.Change)
	if !math.IsInf(low, 0) {
		c.Low, c.High = new(math.Expm1(low)), new(math.Expm1(high))
	}
	c.Worse = c.PValue < levelPerMetric
	if !c.Worse {
		c.PairsToDecide = stats.PairsToTell(logExcess, levelPerMetric)
		c.setUpperBound(logExcess, math.Log1p(tolerance), margin)
	}
	return c
}

// marginFor returns the largest slowdown that NEW may have for the metric, or infinity if there is
// no margin. In runs with random faults, tail latency depends on where a fault happens to hit.
func (m metric) marginFor(underFaults bool, userMargin float64) float64 {
	if m.marginRule == withinDouble && underFaults {
		return math.Inf(1)
	}
	return m.marginRule.allowedSlowdown(userMargin)
}

// setUpperBound sets SlowerAtMost and Undecided. For each pair, logExcess has the logarithm of the
// factor by which NEW was slower, minus logTolerance. The bound is a confidence bound for the mean,
// so a few runs that are far slower count in full. A rank test would hide them.
func (m *metricChange) setUpperBound(logExcess []float64, logTolerance, margin float64) {
	n := float64(len(logExcess))
	m.Undecided = !math.IsInf(margin, 0)
	if n < 2 {
		return
	}
	mean, squares := logTolerance, 0.0
	for _, x := range logExcess {
		mean += x / n
	}
	for _, x := range logExcess {
		squares += (x + logTolerance - mean) * (x + logTolerance - mean)
	}
	spread := strictQuantile(n-1) * math.Sqrt(squares/(n-1))
	m.SlowerAtMost = new(math.Expm1(min(mean+spread/math.Sqrt(n), math.Log(math.MaxFloat32))))
	m.Undecided = *m.SlowerAtMost > margin
	if distance := math.Log1p(margin) - mean; m.Undecided && distance > 0 {
		m.PairsToDecide = max(m.PairsToDecide,
			int(min(math.Ceil(spread*spread/(distance*distance)), campaign.MaxRuns)))
	}
}

// strictQuantile returns the 99.5th percentile of Student's t distribution, by the expansion of
// Fisher and Cornish (Abramowitz and Stegun, 26.7.5). The percentile is so high because the upper
// bound is tested again after each pair. With it, the chance that the bound is too low in any of
// these tests is about 5 %.
func strictQuantile(degrees float64) float64 {
	const z = 2.5758
	const g1, g2 = (z*z*z + z) / 4, (5*z*z*z*z*z + 16*z*z*z + 3*z) / 96
	const g3 = (3*z*z*z*z*z*z*z + 19*z*z*z*z*z + 17*z*z*z - 15*z) / 384
	return z + (g1+(g2+g3/degrees)/degrees)/degrees
}
func median(xs []float64) float64 {
	xs = slices.Sorted(slices.Values(xs))
	return (xs[len(xs)/2] + xs[(len(xs)-1)/2]) / 2
}
