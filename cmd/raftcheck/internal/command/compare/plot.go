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

type pairLine struct {
	Old, New float64
	Hint     string
}

// plotPairs draws the samples on an axis that begins at zero, so that small changes look small.
func plotPairs(f *figureChange) (p pairsPlot) {
	top := 0.0
	for _, s := range f.measured {
		top = max(top, s.onOld, s.onNew)
	}
	step := math.Pow(10, math.Floor(math.Log10(top/2)))
	top = math.Ceil(top/step) * step
	y := func(value float64) float64 { return position(value/top, pairsBottom, pairsTop) }
	p.Ticks = []tick{{y(0), "0"}, {y(top / 2), f.format(top / 2)}, {y(top), f.format(top)}}
	for _, s := range f.measured {
		p.Lines = append(p.Lines, pairLine{y(s.onOld), y(s.onNew),
			fmt.Sprintf("OLD %s, NEW %s", f.format(s.onOld), f.format(s.onNew))})
	}
	return p
}

// ratioPlot shows by which factor NEW is slower, on a logarithmic axis. Worse is always to the
// right. A nil field is not drawn.
type ratioPlot struct {
	Ratio, Same, Tolerance   tick
	Margin, Low, High, Bound *tick
	Caption                  string
}

func plotRatio(f *figureChange, tolerance float64) ratioPlot {
	ratio, exponent, quotient := 1+f.Change, 1.0, "NEW ÷ OLD"
	if f.higherIsBetter {
		ratio, exponent, quotient = 1/ratio, -1, "OLD ÷ NEW"
	}
	low, high, bound, margin := ratio, ratio, ratio, 1+tolerance
	if f.Low != nil {
		a, b := math.Pow(1+*f.Low, exponent), math.Pow(1+*f.High, exponent)
		low, high = min(a, b), max(a, b)
	}
	if f.hasMargin() {
		margin = 1 + f.margin
	}
	hasBound := f.hasMargin() && f.AtMost != nil
	if hasBound {
		bound = 1 + *f.AtMost
	}
	// The bound of a few pairs can be huge. It then stays at the edge, so that the rest is legible.
	from, to := math.Log(min(low, 0.8)), math.Log(max(high, margin, 1.25, min(bound, 2*margin)))
	room := (to - from) * 0.4 // for the labels
	from, to = from-room, to+room
	at := func(x float64) tick {
		return tick{position((math.Log(x)-from)/(to-from), ratioLeft, ratioRight), factor(x)}
	}
	p := ratioPlot{Ratio: at(ratio), Same: at(1), Tolerance: at(1 + tolerance),
		Caption: quotient + " = " + factor(ratio) + "; too few pairs for an interval"}
	if f.Low != nil {
		p.Low, p.High = new(at(low)), new(at(high))
		p.Caption = fmt.Sprintf("%s = %s; 95 %% interval %s to %s", quotient, factor(ratio),
			factor(low), factor(high))
	}
	if f.hasMargin() {
		p.Margin = new(at(margin))
	}
	if hasBound {
		p.Bound = new(at(bound))
		p.Caption += "; upper bound " + factor(bound)
	}
	return p
}

// position returns the point at a share of the way between two ends, and never beyond them.
func position(share, from, to float64) float64 {
	return math.Round(10*(from+min(max(share, 0), 1)*(to-from))) / 10
}

func factor(x float64) string {
	if x > 1000 {
		return "over 1000×"
	}
	return fmt.Sprintf("%.2f×", x)
}
