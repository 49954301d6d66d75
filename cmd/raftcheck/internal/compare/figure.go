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
