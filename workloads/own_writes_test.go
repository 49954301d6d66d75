package workloads

import (
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func (o testOp) missesOwnWrite() testOp {
	o.err = `missed own write: key "c0", read "no row", expected "a row"`
	return o.ends(history.Info)
}

func TestAMissedOwnWriteIsReportedOnceInEveryWorkload(t *testing.T) {
	for _, w := range []Workload{Register{}, Set{}, Counter{}, Queue{}, Append{}, Bank{}, Mixed{}} {
		operations := w.Operations(rand.New(rand.NewPCG(1, 1)), Load{})
		for range 60 {
			op, _ := operations.Next(0, 0)
			operations.Update(Complete(op, false, nil, nil))
			// SQL has no versions, which the keys that begin with "w" need.
			if op.F == "" || op.OnlyReads() || op.Key != "" && op.Key[0] == 'w' {
				continue
			}
			in := &check.Input{History: historyOf(
				opAt(10, op.F, op.Key, string(op.Value), "").missesOwnWrite())}
			for _, reads := range []sut.Reads{sut.Linearizable, sut.Eventual} {
				var found []check.Finding
				for _, res := range check.Judge(t.Context(), in, CheckersFor(w, reads)).Results {
					if res.Validity == check.Invalid {
						found = append(found, res.Findings...)
					}
				}
				if len(found) != 1 || found[0].Class != string(class.MissedOwnWrite) {
					t.Fatalf("%s, %s of %s, %s reads: got %+v", w.Name(), op.F, op.Key, reads, found)
				}
			}
		}
	}
}
