package compare

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// figure is a measure of performance that each run has, such as throughput.
type figure struct {
	name           string
	higherIsBetter bool
	measure        func(*report.Report) float64 // returns 0 if the run has no such figure
	format         func(float64) string
}

// figures returns the figures that are compared.
func figures() []figure {
	inSeconds := func(measure func(*report.Report) time.Duration) func(*report.Report) float64 {
		return func(r *report.Report) float64 { return measure(r).Seconds() }
	}
	perSecond := func(x float64) string { return fmt.Sprintf("%.0f/s", x) }
	seconds := func(x float64) string {
		return time.Duration(x * 1e9).Round(10 * time.Microsecond).String()
	}
	return []figure{
		{"throughput", true, func(r *report.Report) float64 { return r.Figures.Rate }, perSecond},
		{"latency, median", false, inSeconds(func(r *report.Report) time.Duration {
			return r.Figures.Total.P50
		}), seconds},
		{"latency, p99", false, inSeconds(func(r *report.Report) time.Duration {
			return r.Figures.Total.P99
		}), seconds},
		{"longest time without a success", false, inSeconds(func(r *report.Report) time.Duration {
			return r.Figures.Unavailable.Length()
		}), seconds},
		{"back to work after the last heal", false, inSeconds(recoveryTime), seconds},
	}
}

// recoveryTime returns how long the slowest key or node took to work again after the last heal; 0
// if there were no faults.
func recoveryTime(r *report.Report) time.Duration {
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

// figureChange compares a figure over the pairs. Changes are relative: 0.1 is 10 % more.
type figureChange struct {
	Name   string  `json:"figure"`
	Old    float64 `json:"old_median"`
	New    float64 `json:"new_median"`
	Change float64 `json:"change"`
	// Paired is the median of OLD with the change of the pairs applied. The median of NEW may differ
	// from Paired, since the two medians can come from different plans.
	Paired float64 `json:"new_paired"`
	// Low and High are the 95 % confidence interval of the change; nil if there are too few pairs.
	Low  *float64 `json:"low,omitempty"`
	High *float64 `json:"high,omitempty"`
	// Chance is the p-value: the probability of such pairs if NEW is slower by no more than the
	// tolerance.
	Chance float64 `json:"chance"`
	Worse  bool    `json:"worse"`
	// ToTell estimates how many pairs would be conclusive, if NEW seems too slow but the difference
	// may be chance.
	ToTell int `json:"pairs_to_tell,omitempty"`
	// Runs are the directories of the pair in which NEW did worst, with the run of OLD first.
	Runs []string `json:"runs,omitempty"`

	figure
	canTurnWorse bool // NEW would be worse if it were much slower in all remaining pairs
}

// compare tests whether a figure got worse by more than the tolerance. It compares the ratios of
// the pairs, so that slow and fast plans have equal weight. pairsLeft is the number of pairs that
// have not run yet, and levelPerFigure is the significance level of this test.
func (f figure) compare(
	pairs [][2]*report.Report, pairsLeft int, tolerance, levelPerFigure float64,
) figureChange {
	var olds, news, changes, slower []float64
	var worst []string
	for _, p := range pairs {
		a, b := f.measure(p[0]), f.measure(p[1])
		if a <= 0 || b <= 0 {
			continue
		}
		olds, news = append(olds, a), append(news, b)
		change := math.Log(b / a)
		changes = append(changes, change)
		if f.higherIsBetter {
			change = -change
		}
		if len(slower) == 0 || change-math.Log1p(tolerance) > slices.Max(slower) {
			worst = []string{p[0].Run.Dir, p[1].Run.Dir}
		}
		slower = append(slower, change-math.Log1p(tolerance))
	}
	shift, low, high := stats.Shift(changes, 0.95)
	c := figureChange{Name: f.name, Old: median(olds), New: median(news), Change: math.Expm1(shift),
		Chance: stats.SignedRank(slower), Runs: worst, figure: f}
	rest := slices.Repeat([]float64{math.Inf(1)}, pairsLeft)
	c.canTurnWorse = stats.SignedRank(slices.Concat(slower, rest)) < levelPerFigure
	c.Paired = c.Old * (1 + c.Change)
	if !math.IsInf(low, 0) {
		c.Low, c.High = new(math.Expm1(low)), new(math.Expm1(high))
	}
	c.Worse = c.Chance < levelPerFigure
	if !c.Worse {
		c.ToTell = stats.PairsToTell(slower, levelPerFigure)
	}
	return c
}
func median(xs []float64) float64 {
	xs = slices.Sorted(slices.Values(xs))
	return (xs[len(xs)/2] + xs[(len(xs)-1)/2]) / 2
}
