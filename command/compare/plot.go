package compare

import (
	"fmt"
	"math"
)

// The areas in which the plots of page.html draw, in the units of their view boxes.
const (
	pairsTop, pairsBottom = 12.0, 112.0
	ratioLeft, ratioRight = 10.0, 470.0
)

// tick is a labelled position on an axis.
type tick struct {
	At    float64
	Label string
}

// pairsPlot has a line for each sample, from its value on OLD to its value on NEW.
type pairsPlot struct {
	Lines []pairLine
	Ticks []tick
}

// pairLine has the y coordinates of a sample on both builds, and the text of its tooltip.
type pairLine struct {
	Old, New float64
	Hint     string
}

// plotPairs draws the samples on an axis that begins at zero, so that small changes look small.
func plotPairs(m *metricChange) (p pairsPlot) {
	top := 0.0
	for _, s := range m.measurements {
		top = max(top, s.onOld, s.onNew)
	}
	step := math.Pow(10, math.Floor(math.Log10(top/2)))
	top = math.Ceil(top/step) * step
	y := func(value float64) float64 { return position(value/top, pairsBottom, pairsTop) }
	p.Ticks = []tick{{y(0), "0"}, {y(top / 2), m.format(top / 2)}, {y(top), m.format(top)}}
	for _, s := range m.measurements {
		p.Lines = append(p.Lines, pairLine{y(s.onOld), y(s.onNew),
			fmt.Sprintf("OLD %s, NEW %s", m.format(s.onOld), m.format(s.onNew))})
	}
	return p
}

// ratioPlot shows by which factor NEW is slower, on a logarithmic axis. Worse is always to the
// right. A nil field is not drawn.
type ratioPlot struct {
	// Ratio is the estimated factor, Same the factor 1, and Tolerance the factor of --tolerance.
	Ratio, Same, Tolerance tick
	// Margin is the largest factor that passes. Low and High are the 95 % confidence interval, and
	// Bound is the upper bound that must stay below Margin.
	Margin, Low, High, Bound *tick
	Caption                  string
}

func plotRatio(m *metricChange, tolerance float64) ratioPlot {
	ratio, exponent, quotient := 1+m.Change, 1.0, "NEW ÷ OLD"
	if m.higherIsBetter {
		ratio, exponent, quotient = 1/ratio, -1, "OLD ÷ NEW"
	}
	low, high, bound, margin := ratio, ratio, ratio, 1+tolerance
	if m.Low != nil {
		a, b := math.Pow(1+*m.Low, exponent), math.Pow(1+*m.High, exponent)
		low, high = min(a, b), max(a, b)
	}
	if m.hasMargin() {
		margin = 1 + m.margin
	}
	hasBound := m.hasMargin() && m.SlowerAtMost != nil
	if hasBound {
		bound = 1 + *m.SlowerAtMost
	}
	// The bound of a few pairs can be huge. It then stays at the edge, so that the rest is legible.
	from, to := math.Log(min(low, 0.8)), math.Log(max(high, margin, 1.25, min(bound, 2*margin)))
	padding := (to - from) * 0.4 // for the labels
	from, to = from-padding, to+padding
	tickAt := func(x float64) tick {
		return tick{position((math.Log(x)-from)/(to-from), ratioLeft, ratioRight), formatFactor(x)}
	}
	p := ratioPlot{Ratio: tickAt(ratio), Same: tickAt(1), Tolerance: tickAt(1 + tolerance),
		Caption: quotient + " = " + formatFactor(ratio) + "; too few pairs for an interval"}
	if m.Low != nil {
		p.Low, p.High = new(tickAt(low)), new(tickAt(high))
		p.Caption = fmt.Sprintf("%s = %s; 95 %% interval %s to %s", quotient, formatFactor(ratio),
			formatFactor(low), formatFactor(high))
	}
	if m.hasMargin() {
		p.Margin = new(tickAt(margin))
	}
	if hasBound {
		p.Bound = new(tickAt(bound))
		p.Caption += "; upper bound " + formatFactor(bound)
	}
	return p
}

// position interpolates between two coordinates, to one decimal place. share is clamped to the
// range from 0 to 1.
func position(share, from, to float64) float64 {
	return math.Round(10*(from+min(max(share, 0), 1)*(to-from))) / 10
}

func formatFactor(x float64) string {
	if x > 1000 {
		return "over 1000×"
	}
	return fmt.Sprintf("%.2f×", x)
}
