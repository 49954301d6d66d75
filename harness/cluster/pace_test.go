package cluster

import (
	"testing"
	"time"
)

func TestTimesAreScaledByRoundFactors(t *testing.T) {
	for pace, want := range map[time.Duration]float64{
		0: 1, 5 * time.Second: 1, 7 * time.Second: 1, 8 * time.Second: 1.5, time.Minute: 4,
	} {
		if got := Pace(pace).Stretch(); got != want {
			t.Errorf("pace %v: got %v, want %v", pace, got, want)
		}
	}
}

func TestLimitsFollowThePace(t *testing.T) {
	for _, c := range []struct {
		pace        time.Duration
		limit, want time.Duration
	}{
		{0, 10 * time.Second, 10 * time.Second}, // not measured
		{time.Second, 10 * time.Second, 10 * time.Second},
		{20 * time.Second, 10 * time.Second, 40 * time.Second},
		{20 * time.Second, 0, 0},
	} {
		if got := Pace(c.pace).Extend(c.limit); got != c.want {
			t.Errorf("pace %v, limit %v: got %v, want %v", c.pace, c.limit, got, c.want)
		}
	}
}
