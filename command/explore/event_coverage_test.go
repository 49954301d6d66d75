package explore

import (
	"testing"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
)

func TestUncoveredPairsOfEventAndFaultComeFirst(t *testing.T) {
	events := []string{"disk_sync", "become_leader", "snapshot", "truncate"}
	var a EventCoverage
	for _, step := range []struct{ hit, want string }{
		{"", "disk_sync+become_leader+snapshot+truncate"},
		{"disk_sync", "become_leader+snapshot+truncate"},
		{"become_leader", "snapshot+truncate"},
		{"snapshot", "truncate+disk_sync+become_leader+snapshot"}, // one alone may never come
		{"disk_sync", "truncate+become_leader+snapshot"},
	} {
		a.add([]runreport.Fault{{Name: "kill", Event: step.hit}, {Name: "pause", Event: "truncate"}})
		if got := a.choose([]nemesis.Step{{Fault: "kill"}}, events); got != step.want {
			t.Errorf("after a kill at %q: chose %s, want %s", step.hit, got, step.want)
		}
	}
	if len(a.hits) != 4 {
		t.Errorf("%d pairs are covered, want 4", len(a.hits))
	}
}
