package failure

import (
	"math"
	"testing"
)

// The figures are those of published tables of the Clopper-Pearson interval.
func TestIntervalsAreThePublishedOnes(t *testing.T) {
	for _, c := range []struct {
		k, n      int
		low, high float64
	}{
		{0, 10, 0, 0.3085}, {10, 10, 0.6915, 1}, {1, 20, 0.0013, 0.2487}, {5, 20, 0.0866, 0.4910},
		{3, 3, 0.2924, 1}, {0, 90, 0, 0.0402}, {81, 263, 0.2527, 0.3676},
	} {
		low, high := Rate{Failed: c.k, Runs: c.n}.Interval()
		if math.Abs(low-c.low) > 0.0002 || math.Abs(high-c.high) > 0.0002 {
			t.Errorf("%d of %d: %.4f to %.4f, want %.4f to %.4f", c.k, c.n, low, high, c.low, c.high)
		}
	}
}

func TestPassesNeeded(t *testing.T) {
	for _, c := range []struct {
		rate           Rate
		relapses, want int
	}{
		{Rate{1, 10}, 0, 95}, {Rate{3, 10}, 0, 21}, {Rate{7, 10}, 0, 6}, {Rate{10, 10}, 0, 3},
		{Rate{0, 10}, 0, 0}, {Rate{7, 10}, 1, 8}, {Rate{7, 10}, 9, 16}, {Rate{7, 10}, 99, 16},
		{Rate{1, 999999}, 0, MaxRuns},
	} {
		if got := c.rate.PassesNeeded(c.relapses); got != c.want {
			t.Errorf("%v after %d relapses: got %d, want %d", c.rate, c.relapses, got, c.want)
		}
	}
}
