package suitereport

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/triage/night"
)

func TestAStepHasTheColourOfItsDirection(t *testing.T) {
	var nights []night.Night
	for _, x := range []int{100, 50, 100, 105} {
		nights = append(nights, night.Night{Groups: []night.NightGroup{{Rate: float64(x),
			P99: time.Duration(x)}}})
	}
	want := map[string][]string{"ok/s": {"", "worse", "better", ""},
		"p99": {"", "better", "worse", ""}}
	got := map[string][]string{}
	for _, trend := range trendsOf("", nights) {
		for _, b := range trend.Bars {
			got[trend.Name] = append(got[trend.Name], b.Class)
		}
	}
	for name := range want {
		if !slices.Equal(got[name], want[name]) {
			t.Errorf("%s: got %q, want %q", name, got[name], want[name])
		}
	}
}
