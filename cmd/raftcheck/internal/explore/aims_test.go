package explore

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

func TestUncoveredPairsOfEventAndFaultComeFirst(t *testing.T) {
	events := []string{"become_leader", "disk_sync", "snapshot"}
	var a Aims
	var got []string
	for seed := range uint64(4) {
		event := a.choose(config.Config{Seed: seed, Faults: []string{"kill:for=1s"}}, events)
		if got = append(got, event); event != "snapshot" { // which never comes
			a.add([]report.Fault{{Name: "kill", Event: event}, {Name: "pause"}})
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(got[:3])), events) || got[3] != "snapshot" {
		t.Errorf("chose %v, want each event once, and then the one that did not come", got)
	}
	if a.Covered() != 2 {
		t.Errorf("%d pairs are covered, want 2", a.Covered())
	}
}
