package workloads

import (
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

// lastChanges chooses n successful operations. It returns the final reads, and by key the last
// change with its position as Index.
func lastChanges(w Workload, load Load, n int) (final []history.Op, last map[string]history.Op) {
	ops, last := w.Operations(rand.New(rand.NewPCG(1, 2)), load), map[string]history.Op{}
	for i := range n {
		op, _ := ops.Next(0, 0)
		op.Type, op.Index = history.Ok, int64(i)
		if ops.Update(op); !op.OnlyReads() && op.Key != "" {
			last[op.Key] = op
		}
	}
	return ops.Final(), last
}

func TestChangesOfTheWholeRunLastUntilTheFinalReads(t *testing.T) {
	for _, c := range []struct {
		w       Workload
		f       string
		n, most int
	}{
		{Register{}, "write", 2000, 250},
		{Register{}, "write", 500_000, 10_000},
		{Mixed{kvOnly{}}, "write", 2000, 250},
		{deletedRegister{}, "delete", 4000, 350},
	} {
		final, last := lastChanges(c.w, Load{}, c.n)
		const periods = 20
		visible := map[int64]bool{}
		for _, read := range final {
			if op := last[read.Key]; op.F == c.f {
				visible[op.Index*periods/int64(c.n)] = true
			}
		}
		if len(visible) != periods || len(final) > c.most {
			t.Errorf("%T, %d operations: %d final reads show a %s of %d periods; want at most %d, and %d",
				c.w, c.n, len(final), c.f, len(visible), c.most, periods)
		}
	}
}

func TestFinalReadsCoverTheKeysThatWereUsed(t *testing.T) {
	for _, w := range All() {
		final, unread := lastChanges(w, Load{Keys: 1000}, 50)
		for _, read := range final {
			delete(unread, read.Key)
		}
		if len(unread) > 0 || len(final) > 200 && w.Name() != "bank" { // a bank reads all accounts
			t.Errorf("%s: %d final reads after 50 operations miss %v", w.Name(), len(final), unread)
		}
	}
}

func TestSingleRegisterGetsNoOtherKeys(t *testing.T) {
	if final, _ := lastChanges(Register{}, Load{Keys: 1}, 200); len(final) != 1 {
		t.Errorf("%d keys were used, want 1", len(final))
	}
}
