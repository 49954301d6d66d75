package confidence

import (
	"math"
	"testing"
)

// The expected values are from published tables of the Clopper-Pearson interval.
func TestIntervalsAreThePublishedOnes(t *testing.T) {
	for _, c := range []struct {
		k, n      int
		low, high float64
	}{
		{0, 10, 0, 0.3085}, {10, 10, 0.6915, 1}, {1, 20, 0.0013, 0.2487}, {5, 20, 0.0866, 0.4910},
		{3, 3, 0.2924, 1}, {0, 90, 0, 0.0402}, {81, 263, 0.2527, 0.3676},
		{3, 1, 0.2924, 1}, {-1, 9, 0, 0.3085}, // from damaged files
	} {
		low, high := Rate{Failed: c.k, Runs: c.n}.Interval()
		if math.Abs(low-c.low) > 0.0002 || math.Abs(high-c.high) > 0.0002 {
			t.Errorf("%d of %d: %.4f to %.4f, want %.4f to %.4f", c.k, c.n, low, high, c.low, c.high)
		}
	}
}

func TestReasonRecursOnlyBeyondBadLuck(t *testing.T) {
	for rate, want := range map[Rate]bool{
		{2, 2}: false, {3, 10}: true, {3, 30}: false, {15, 257}: false, {30, 257}: true} {
		if got := rate.Recurs(); got != want {
			t.Errorf("%v: got %v", rate, got)
		}
	}
}
