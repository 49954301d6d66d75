package suitereport

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/triage/night"
)

func TestOnlyAPlanThatHasFailedAgainIsReadyToCommit(t *testing.T) {
	for failed := range 2 {
		p := listedPlan{&night.SavedPlan{Shrunk: true, ReplaysFailed: failed, Replays: 20}}
		if got := p.DescribeFile(); strings.Contains(got, "ready to commit") != (failed > 0) {
			t.Errorf("a plan that failed in %d replays is %q", failed, got)
		}
	}
}
