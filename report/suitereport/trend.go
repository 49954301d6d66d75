package suitereport

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/night"
)

// trend shows how a metric changed from night to night.
type trend struct {
	Name          string
	Bars          []trendBar
	Last          string // the value on the latest night
	LargestChange string // between consecutive nights; empty unless it exceeds notableChange
}

// trendBar is one night of a trend. Height is in percent of the highest bar.
type trendBar struct {
	Class  string
	Height int
	Hint   string
}

// notableChange is the relative change between consecutive nights from which a bar is highlighted.
const notableChange = 0.2

// trendsOf returns the throughput trend and the latency trend of a system, or nil if fewer than two
// nights can be compared. A night's value is the median over its groups, the combinations of
// workload and faults. To keep nights comparable, a group counts only if it ran on every night that
// tested the system.
func trendsOf(system string, nights []night.Night) []trend {
	nightsByGroup := map[string]int{}
	var testedNights []night.Night
	for _, n := range nights {
		hasRate := false
		for _, g := range n.Groups {
			if g.System == system && g.Rate > 0 {
				nightsByGroup[g.Group]++
				hasRate = true
			}
		}
		if hasRate {
			testedNights = append(testedNights, n)
		}
	}
	var days []string
	var rates, p99s []float64
	for _, n := range testedNights {
		var groupRates, groupP99s []float64
		for _, g := range n.Groups {
			if nightsByGroup[g.Group] == len(testedNights) {
				groupRates, groupP99s = append(groupRates, g.Rate), append(groupP99s, g.P99.Seconds())
			}
		}
		days = append(days, n.Began.UTC().Format(time.DateOnly))
		rates, p99s = append(rates, stats.Median(groupRates)), append(p99s, stats.Median(groupP99s))
	}
	if len(testedNights) < 2 || rates[0] == 0 {
		return nil
	}
	return []trend{
		newTrend("ok/s", +1, days, rates, func(x float64) string { return fmt.Sprintf("%.1f", x) }),
		newTrend("p99", -1, days, p99s, func(x float64) string {
			return render.Duration(time.Duration(x * float64(time.Second)))
		}),
	}
}

// newTrend returns the trend of a metric. direction is +1 if higher values are better, and -1 if
// lower values are better.
func newTrend(
	name string, direction float64, days []string, values []float64, format func(float64) string,
) trend {
	t := trend{Name: name, Last: format(values[len(values)-1])}
	highest, largestChange := slices.Max(values), notableChange
	for i, x := range values {
		b := trendBar{Hint: days[i] + ": " + format(x)}
		if highest > 0 {
			b.Height = max(int(100*x/highest), 2)
		}
		if i > 0 && values[i-1] > 0 {
			change := x/values[i-1] - 1
			if change*direction >= notableChange {
				b.Class = "better"
			} else if -change*direction >= notableChange {
				b.Class = "worse"
			}
			if max(change, -change) > largestChange {
				largestChange = max(change, -change)
				t.LargestChange = fmt.Sprintf("%+.0f %% on %s", 100*change, days[i])
			}
		}
		t.Bars = append(t.Bars, b)
	}
	return t
}
