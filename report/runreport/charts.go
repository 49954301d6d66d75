package runreport

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/report/render"
)

// The size of a chart in SVG units. The browser scales the chart to the width of the page, so only
// the ratio of the coordinates matters.
const (
	chartWidth  = 1000.0
	chartHeight = 200.0
)

// charts shows latency, throughput and errors over the time of the run.
type charts struct {
	// ByAccess has a chart for reads and a chart for writes. OfOutage is set if the first finding is
	// an outage of only some operations; it has a chart for the affected operations, then a chart for
	// the others.
	ByAccess, OfOutage []seriesChart
	Bands              []band
	Usage              []usageChart // the resource usage of the nodes
	// Data has the values that the page shows when the mouse hovers over a chart.
	Data chartData
}

// seriesChart is the throughput and the latency of a series.
type seriesChart struct {
	Name, Functions string
	Index           int // its position in [chartData.Series]
	// These fields are SVG paths: a line for each latency quantile, and an area for each outcome.
	P50, P95, P99, Max string
	Ok, Fail, Info     string
	Latency, Rate      []yTick // the vertical axes
	Bands              []band  // the faults, and the outages that affect the series
	// Peak is the highest rate if it is above the top of the axis, and otherwise 0.
	Peak int
}

// yTick is a mark on a vertical axis; At is its distance from the top, in percent.
type yTick struct {
	At    float64
	Label string
}

// band is a fault or an outage in the background of a chart.
type band struct {
	bar
	X, Width float64
}

// chartData is the JSON input of the page's script. Width is the width of a time bucket. Series
// has, for each chart and bucket, the counts ok, fail and info and the latencies p50, p95, p99 and
// max. All times are in microseconds.
type chartData struct {
	Width  int64        `json:"width"`
	Series [][][7]int64 `json:"series"`
	Usage  *usageData   `json:"use,omitempty"`
}

// newCharts draws the charts, with bars as their background. It returns nil if there is no data.
func newCharts(r *Report, bars []bar) *charts {
	end := r.Figures.Duration
	if end <= 0 || r.Figures.Times != "" || r.Figures.Total.All() == 0 {
		return nil
	}
	c := &charts{Data: chartData{Width: micros(bucketWidth(end))}}
	x := func(d time.Duration) float64 { return chartWidth * float64(d) / float64(end) }
	for _, b := range bars {
		from, to := x(time.Duration(b.Start)*time.Microsecond), x(time.Duration(b.End)*time.Microsecond)
		c.Bands = append(c.Bands,
			band{b, math.Round(from*10) / 10, max(math.Round((to-from)*10)/10, 1)})
	}
	var all []seriesChart
	for i, s := range slices.Concat(r.series, r.outageSeries) {
		chart := seriesChart{Name: s.name, Functions: render.List(s.functions), Index: i}
		// r.outageSeries starts at index len(r.series), with the operations that the outage affected.
		// The next series has the other operations, so its chart shows no outages.
		unaffected := i > len(r.series)
		chart.Bands = slices.DeleteFunc(slices.Clone(c.Bands), func(b band) bool {
			return b.affects != nil && (unaffected || !slices.ContainsFunc(s.functions, b.affects))
		})
		chart.drawLatency(s, x)
		chart.drawRate(s, x, end)
		var values [][7]int64
		for _, b := range s.buckets {
			values = append(values, [7]int64{int64(b.Ok), int64(b.Fail), int64(b.Info),
				micros(b.P50), micros(b.P95), micros(b.P99), micros(b.Max)})
		}
		all, c.Data.Series = append(all, chart), append(c.Data.Series, values)
	}
	c.ByAccess, c.OfOutage = all[:len(r.series)], all[len(r.series):]
	if len(r.Usage) > 0 {
		var use usageData
		c.Usage, use = newUsageCharts(r.Usage, end, x)
		c.Data.Usage = &use
	}
	return c
}

// drawLatency draws the quantiles on a logarithmic axis, since a fault can multiply them by a
// thousand.
func (c *seriesChart) drawLatency(s series, x func(time.Duration) float64) {
	lo, hi := time.Duration(math.MaxInt64), time.Duration(0)
	for _, b := range s.buckets {
		if b.Max > 0 {
			lo, hi = min(lo, max(b.P50, time.Microsecond)), max(hi, b.Max)
		}
	}
	if hi == 0 {
		return
	}
	from, to := math.Floor(log10(lo)), math.Ceil(log10(hi))
	to = max(to, from+1)
	y := func(d time.Duration) float64 {
		return chartHeight * (1 - (log10(max(d, 1))-from)/(to-from))
	}
	for e := from; e <= to; e++ {
		d := time.Duration(math.Round(math.Pow(10, e)))
		c.Latency = append(c.Latency, yTick{percentOfHeight(y(d)), powerOfTenLabel(d)})
	}
	draw := func(get func(Count) time.Duration) string {
		var p strings.Builder
		inLine := false
		for i, b := range s.buckets {
			if b.Ok == 0 {
				inLine = false
				continue
			}
			mid := x(time.Duration(i)*s.width + s.width/2)
			if !inLine {
				// A single point would be invisible, so every line starts with a short stroke.
				fmt.Fprintf(&p, "M%.1f %.1f", mid-1, y(get(b)))
				inLine = true
			}
			fmt.Fprintf(&p, "L%.1f %.1f", mid, y(get(b)))
		}
		return p.String()
	}
	c.P50 = draw(func(b Count) time.Duration { return b.P50 })
	c.P95 = draw(func(b Count) time.Duration { return b.P95 })
	c.P99 = draw(func(b Count) time.Duration { return b.P99 })
	c.Max = draw(func(b Count) time.Duration { return b.Max })
}

func log10(d time.Duration) float64 { return math.Log10(float64(d)) }

// powerOfTenLabel formats a duration that is a power of ten, such as "10 ms".
func powerOfTenLabel(d time.Duration) string {
	switch {
	case d >= time.Second:
		return fmt.Sprintf("%g s", d.Seconds())
	case d >= time.Millisecond:
		return fmt.Sprintf("%g ms", float64(d)/1e6)
	}
	return fmt.Sprintf("%g us", float64(d)/1e3)
}

// drawRate draws how many operations per second ended, with ok, fail and info stacked.
func (c *seriesChart) drawRate(s series, x func(time.Duration) float64, end time.Duration) {
	usual, highest := s.peaks()
	perSecond := func(n int) float64 { return float64(n) / s.width.Seconds() }
	top := roundAxisMax(perSecond(usual))
	if perSecond(highest) > top {
		c.Peak = int(math.Ceil(perSecond(highest)))
	}
	y := func(n int) float64 { return chartHeight * max(1-perSecond(n)/top, 0) }
	for i := range 3 {
		v := top * float64(i) / 2
		c.Rate = append(c.Rate,
			yTick{percentOfHeight(chartHeight * (1 - v/top)), fmt.Sprintf("%.0f/s", v)})
	}
	var ok, fail, info strings.Builder
	for i, b := range s.buckets {
		left := x(time.Duration(i) * s.width)
		right := x(min(time.Duration(i+1)*s.width, end))
		addRectangle(&ok, left, right, chartHeight, y(b.Ok))
		addRectangle(&info, left, right, y(b.Ok), y(b.Ok+b.Info))
		addRectangle(&fail, left, right, y(b.Ok+b.Info), y(b.Ok+b.Info+b.Fail))
	}
	c.Ok, c.Fail, c.Info = ok.String(), fail.String(), info.String()
}

// addRectangle adds a rectangle to an SVG path, unless the rectangle is too flat to be visible.
func addRectangle(p *strings.Builder, left, right, base, top float64) {
	if base-top < 0.05 {
		return
	}
	fmt.Fprintf(p, "M%.1f %.1fV%.1fH%.1fV%.1fZ", left, base, top, right, base)
}

// roundAxisMax returns the smallest round multiple of four that is at least v, as the top of an
// axis.
func roundAxisMax(v float64) float64 {
	for unit := 1.0; ; unit *= 10 {
		for _, n := range []float64{4, 8, 12, 20, 32} {
			if v <= n*unit {
				return n * unit
			}
		}
	}
}

// percentOfHeight converts a y coordinate to a percentage of the chart's height, with one decimal.
func percentOfHeight(y float64) float64 { return math.Round(y/chartHeight*1000) / 10 }
