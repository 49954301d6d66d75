package harness_test

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAReaderStaysWithEachNodeAndOnlyReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Overtime, test.Nemesis = 20*time.Second, 0, nil
		test.Readers = harness.Readers{Rate: 5, Rand: rand.New(rand.NewPCG(1, 1))}
		h := recorded(t, dir, test, closeHistory)
		reads, last, fresh, all := map[string]int{}, "", 0, 0
		for op := range h.Ops.All() {
			if op.Process.IsClient() && op.Type == history.Ok && op.F != "read" {
				last = op.Key
			}
			// No fault is injected, so that no process is retired.
			if op.Type != history.Invoke || op.Process < history.Process(test.Concurrency) {
				continue
			}
			if op.F != "read" {
				t.Fatalf("a reader begins %+v", op)
			}
			reads[op.Node]++
			if all++; op.Key == last {
				fresh++
			}
		}
		if fresh < all/3 {
			t.Errorf("of %d reads %d were of the key that was changed last, want about half", all, fresh)
		}
		for _, n := range h.Header.Nodes {
			if reads[n] < 50 || reads[n] > 200 { // 100 are expected
				t.Errorf("%s was read %d times in 20 s at 5 a second", n, reads[n])
			}
		}
	})
}

// leaderOnly is a store in which only the leader serves clients.
type leaderOnly struct{ *fake.Store }

func (leaderOnly) Serves() string { return "leader" }

func TestFinalReadsGoToTheLeaderIfOnlyItServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		test, closeHistory := newTest(t, dir, fake.Behaviour{}, 1)
		test.TimeLimit, test.Overtime, test.Nemesis = 5*time.Second, 0, nil
		test.Spec.System = leaderOnly{test.Spec.System.(*fake.Store)}
		h := recorded(t, dir, test, closeHistory)
		var leader string
		final, reads := false, 0
		for op := range h.Ops.All() {
			var st sut.Status
			switch {
			case op.F == "status" && decode(t, op.Value, &st).Role == "leader":
				leader = op.Node
			case op.F == "phase" && string(op.Value) == `"final"`:
				final = true
			case final && op.Process.IsClient() && op.Type == history.Invoke:
				reads++
				if op.Node != leader {
					t.Errorf("%s was read at the end, and %s leads", op.Node, leader)
				}
			}
		}
		if reads == 0 {
			t.Error("nothing was read at the end")
		}
	})
}

func decode(t *testing.T, raw []byte, st *sut.Status) *sut.Status {
	t.Helper()
	if err := json.Unmarshal(raw, st); err != nil {
		t.Fatal(err)
	}
	return st
}
