package suitereport

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/stats"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// trend shows a figure night by night.
type trend struct {
	Name string
	Bars []trendBar
	Last string // the value on the latest night
	Step string // the largest change from one night to the next; empty if there was none
}

// trendBar is one night of a trend. High is the height of the bar, in percent of the highest.
type trendBar struct {
	Class string
	High  int
	Hint  string
}

// stepLimit is the relative change from one night to the next that counts as a step.
const stepLimit = 0.2

// trendsOf returns the throughput and the latency of a system. They are the medians of the
// combinations that ran on every night that tested the system, so that like is compared with like.
func trendsOf(system string, nights []night.Night) []trend {
	ran := map[string]int{}
	var tested []night.Night
	for _, n := range nights {
		hasRate := false
		for _, g := range n.Groups {
			if g.System == system && g.Rate > 0 {
				ran[g.Group]++
				hasRate = true
			}
		}
		if hasRate {
			tested = append(tested, n)
		}
	}
	var days []string
	var rates, p99s []float64
	for _, n := range tested {
		var rate, p99 []float64
		for _, g := range n.Groups {
			if ran[g.Group] == len(tested) {
				rate, p99 = append(rate, g.Rate), append(p99, g.P99.Seconds())
			}
		}
		days = append(days, n.Began.UTC().Format(time.DateOnly))
		rates, p99s = append(rates, stats.Median(rate)), append(p99s, stats.Median(p99))
	}
	if len(tested) < 2 || rates[0] == 0 {
		return nil
	}
	return []trend{
		drawTrend("ok/s", +1, days, rates, func(x float64) string { return fmt.Sprintf("%.1f", x) }),
		drawTrend("p99", -1, days, p99s, func(x float64) string {
			return render.Duration(time.Duration(x * float64(time.Second)))
		}),
	}
}

// drawTrend returns the bars of a figure. better is +1 if higher values are better, else -1.
func drawTrend(
	name string, better float64, days []string, values []float64, show func(float64) string,
) trend {
	t := trend{Name: name, Last: show(values[len(values)-1])}
	most, step := slices.Max(values), stepLimit
	for i, x := range values {
		b := trendBar{Hint: days[i] + ": " + show(x)}
		if most > 0 {
			b.High = max(int(100*x/most), 2)
		}
		if i > 0 && values[i-1] > 0 {
			change := x/values[i-1] - 1
			if change*better >= stepLimit {
				b.Class = "better"
			} else if -change*better >= stepLimit {
				b.Class = "worse"
			}
			if max(change, -change) > step {
				step = max(change, -change)
				t.Step = fmt.Sprintf("%+.0f %% on %s", 100*change, days[i])
			}
		}
		t.Bars = append(t.Bars, b)
	}
	return t
}
