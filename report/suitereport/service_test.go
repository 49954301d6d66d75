package suitereport

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

func TestANightSumsTheServiceOfItsRuns(t *testing.T) {
	var sum serviceSum
	if sum.add(runfacts.Service{}); sum.facts() != nil {
		t.Errorf("a run of an earlier release gave %v", sum.facts())
	}
	sum.add(runfacts.Service{Worked: 30, Checked: 10, Exemptions: map[string]int{"no quorum": 2}})
	sum.add(runfacts.Service{Worked: 10, Checked: 10, Exemptions: map[string]int{"no quorum": 1},
		Suspicion: "slow writes"})
	want := []render.Fact{
		{labelAvailability, "checked for 50 % of the time; long outages not counted against the store: " +
			`3 with the exemption "no quorum"`},
		{labelSuspicious, "in 1 run, such as: slow writes"},
	}
	if got := sum.facts(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
