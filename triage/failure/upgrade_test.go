package failure

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

func TestPrecedesUpgrade(t *testing.T) {
	type found = []check.Finding
	step := &UpgradeStep{From: 10, Op: 100}
	early := check.Finding{Time: 5, Ops: []int64{40, 50}}
	for name, c := range map[string]struct {
		step  *UpgradeStep
		found found
		want  bool
	}{
		"the upgrade never began":       {nil, found{{}}, true},
		"operations before it":          {step, found{early}, true},
		"operations before and after":   {step, found{early, {Time: 11, Ops: []int64{90}}}, false},
		"an early write, missing later": {step, found{{Time: 5, Ops: []int64{50, 200}}}, false},
		"a panic and its exit":          {step, found{early, {}}, true},
		"an alarm without a time":       {step, found{{}}, false},
		"an outage that ended":          {step, found{{Time: 2, Until: 9}}, true},
		"an outage that went on":        {step, found{{Time: 2, Until: 12}}, false},
		"an early crash state":          {step, found{{Time: 2}}, false},
	} {
		for i := range c.found {
			c.found[i].Class = "odd"
		}
		r := NewRun(check.Invalid, []check.Result{{Validity: check.Invalid, Findings: c.found}}, nil, "")
		r.Upgrade = c.step
		if got := r.PrecedesUpgrade(cause.ParseID("odd")); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
