package workloads

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
)

// generateWithSkips returns the operations of a run in which a third of them are never sent, as in
// a pause of the writes. final has the final reads.
func generateWithSkips(w Workload, load Load, seed uint64) (generated, final []history.Op) {
	rng := rand.New(rand.NewPCG(seed, 1))
	ops := w.Operations(rng, load)
	for i := range 600 {
		now := time.Duration(i) * 10 * time.Millisecond
		op, state := ops.Next(now, 0)
		if state != generator.Ready {
			continue
		}
		generated = append(generated, op)
		op.Type, op.Node, op.Time = history.Ok, "n1", now
		if rng.IntN(3) == 0 {
			op.Type, op.Node = history.Fail, ""
		}
		ops.Update(op)
	}
	return generated, ops.Final()
}

func TestWithOneKeyTheFinalReadsAskForNoNewKey(t *testing.T) {
	for _, w := range All() {
		for seed := range uint64(5) {
			generated, final := generateWithSkips(w, Load{Keys: 1}, seed)
			used := map[string]bool{}
			var values strings.Builder // a transaction names its keys in its value
			for _, op := range generated {
				used[op.Key] = true
				values.Write(op.Value)
			}
			for _, op := range final {
				hasOneKey := op.Key != "" && op.F != "watch" // a watch names a prefix
				if hasOneKey && !used[op.Key] && !strings.Contains(values.String(), `"`+op.Key+`"`) {
					t.Errorf("%s, seed %d: only a final %s uses %s", w.Name(), seed, op.F, op.Key)
					break
				}
			}
		}
	}
}

func TestWithOneKeyRegistersAndCountersUseNoOther(t *testing.T) {
	for _, w := range []Workload{Register{}, Stale{}, Counter{}, Retry{}, Queue{}, largeRegister{},
		deletedRegister{}, retriedRegister{}, rewrittenRegister{}} {
		generated, final := generateWithSkips(w, Load{Keys: 1}, 1)
		for _, op := range append(generated, final...) {
			if op.Key != generated[0].Key {
				t.Errorf("%T: a %s uses %s besides %s", w, op.F, op.Key, generated[0].Key)
				break
			}
		}
	}
}
