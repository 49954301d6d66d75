package suitereport

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestPageShowsTheTableOfScenarios(t *testing.T) {
	s := &Suite{Results: night.Results{Runs: []night.Run{{Name: "good", Outcome: failure.Valid}}}}
	if page := written(t, s.WriteHTML); strings.Contains(page, "cenario") {
		t.Error("the page of a suite speaks of scenarios")
	}
	s.Scenarios = []Scenario{
		{Name: "a", Strike: "kill", Tried: 3, Hit: 2, Missed: "an earlier miss"},
		{Name: "b", Strike: "kill", Tried: 1, Missed: "<b>too late"},
		{Name: "c", Strike: "pause"},
		{Name: "d", Strike: "pause", NotPossible: "no disks"},
		{Name: "e", Strike: "pause", NotPossible: "no disks"},
	}
	page := written(t, s.WriteHTML)
	for _, want := range []string{"1 hit", "1 tried, never hit", "1 not tried yet", "2 not possible",
		`title="a: hit: 2 of 3"`, "<summary>&lt;b&gt;too late", "<summary>no disks", ">d, e<",
		"<th>kill</th><th>pause</th>"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
