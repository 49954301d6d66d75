package txn

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// blindWriters returns the history of a store with strong-session snapshot isolation. Ten clients
// write registers without reading them, and responses arrive out of order.
func blindWriters(n int) (txns []Txn) {
	rng, state := rand.New(rand.NewPCG(1, 1)), map[string][]string{}
	var snapshots [10]map[string][]string
	for i := range n {
		client := rng.IntN(len(snapshots))
		t := Txn{Fate: Committed, To: int64(i + rng.IntN(20)), Session: client + 1}
		var own []Step
		for _, key := range rng.Perm(20)[:4] {
			s := Step{Kind: Read, Key: strconv.Itoa(key)}
			s.Values = snapshots[client][s.Key]
			if rng.IntN(2) == 0 && slices.Equal(s.Values, state[s.Key]) {
				s = Step{Kind: Write, Key: s.Key, Value: strconv.Itoa(i)}
				own = append(own, s)
			}
			t.Steps = append(t.Steps, s)
		}
		state = after(state, own)
		txns, snapshots[client] = append(txns, t), maps.Clone(state)
	}
	return txns
}

func TestOrderOfManyBlindWrites(t *testing.T) {
	valid := blindWriters(300)
	invalid := append(slices.Clone(valid),
		parse("x= y+1 0:=a", 0, 9999), parse("y= x+1 0:=b", 0, 9999))
	for _, level := range []Consistency{SnapshotIsolation, StrongSessionSnapshotIsolation} {
		if found, gaveUp := level.Decide(valid); found != nil || gaveUp {
			t.Errorf("%s: got %v and gaveUp=%t, want an order", level, found, gaveUp)
		}
		if found := level.Check(invalid); len(found) != 1 || found[0].Key != "0" {
			t.Errorf("%s: got %v, want an anomaly on the key 0", level, found)
		}
	}
	defer limit.WriteOrderSteps.Lower()()
	if _, gaveUp := SnapshotIsolation.Decide(invalid); !gaveUp {
		t.Error("the search did not give up at its limit")
	}
}
