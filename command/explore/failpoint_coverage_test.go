package explore

import (
	"testing"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
)

func TestStepsLearnWhichPointsTheirFaultHasTried(t *testing.T) {
	var p FailpointCoverage
	failed := runreport.Fault{Name: "disk-point-fail", Point: "sync log"}
	p.add([]runreport.Fault{failed, {Name: "disk-point-hang", Point: "open db"}, {Name: "kill"}})
	p.add([]runreport.Fault{failed, {Name: "disk-point-fail"}})
	told := map[string]int{}
	for seed := range uint64(100) {
		steps := []nemesis.Step{{Fault: failed.Name, Seed: seed}, {Fault: "kill"}}
		plan := nemesis.Schedule{Steps: steps}
		p.preferUntried(&plan)
		if steps[0].Chosen != nil || plan.Steps[1].Chosen != nil {
			t.Fatalf("other steps have changed: %v, %v", steps, plan.Steps)
		}
		told[string(plan.Steps[0].Chosen["tried"])]++
	}
	if len(told) != 2 || told[`{"sync log":2}`] < 75 || told["{}"] == 0 {
		t.Errorf("got %v, want the count mostly, and sometimes none", told)
	}
}
