package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestOnlyUnknownGetsMoreTime(t *testing.T) {
	for _, codes := range [][]int{
		{exit.Valid}, {exit.Invalid}, {exit.Failure}, {exit.Unknown, exit.Invalid},
		{exit.Unknown, exit.Unknown, exit.Unknown, exit.Unknown},
	} {
		var limits []time.Duration
		got := UntilDecided(1, func(limit time.Duration) int {
			limits = append(limits, limit)
			return codes[len(limits)-1]
		})
		wantLimits := []time.Duration{1, 2, 4, 8}[:len(codes)]
		if want := codes[len(codes)-1]; got != want || !slices.Equal(limits, wantLimits) {
			t.Errorf("%v: got %d after the limits %v, want %d after %v", codes, got, limits, want,
				wantLimits)
		}
	}
}
