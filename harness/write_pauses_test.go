package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

func TestClientsOnlyReadInAWritePause(t *testing.T) {
	for _, required := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			const periods, pause = 5, 2 * time.Second
			dir := t.TempDir()
			test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
			test.TimeLimit, test.Overtime, test.Nemesis, test.Lull = periods*pause, 0, nil, pause
			test.HasRequired = func() bool { return required }
			h := recorded(t, dir, test, closeHistory)
			began := timeline.Phase(h, "work")
			reads, writes := map[int]int{}, map[int]int{}
			for op := range h.Ops.All() {
				switch period := int((op.Time - began) / pause); {
				case op.Type != history.Invoke:
				case op.OnlyReads():
					reads[period]++
				default:
					writes[period]++
				}
			}
			for i := range periods {
				if reads[i] == 0 || (writes[i] > 0) != (i%2 == 0 || required) {
					t.Errorf("operations are required: %v; period %d has %d reads and %d writes",
						required, i, reads[i], writes[i])
				}
			}
		})
	}
}
