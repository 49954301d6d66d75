package compare

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
)

func TestARunWithoutFaultsMeasuresSpeedAlthoughItComparesNoRead(t *testing.T) {
	rows := []check.Result{{Validity: check.Valid}, {Code: api.NotTwoStates}, {Code: "another reason"}}
	for n, want := range map[int]bool{1: false, 2: true, 3: false} {
		res := run.Result{Report: &runreport.Report{Properties: rows[:n]}}
		if got := isComplete(res); got != want {
			t.Errorf("with %+v: got %t", rows[:n], got)
		}
	}
}
