package txn

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// TestWeakestExcludingModel checks for each anomaly which model is the weakest to exclude it.
func TestWeakestExcludingModel(t *testing.T) {
	for _, c := range []struct {
		name string
		want Consistency
		txns []string
	}{
		{"two write in opposite orders", ReadUncommitted,
			[]string{"x+1 y+1", "x+2 y+2", "x=1,2", "y=2,1"}},
		{"an unwritten value is read", ReadUncommitted, []string{"x=1"}},
		{"an aborted write is read", ReadCommitted, []string{"! x+1", "x=1"}},
		{"each reads what the other wrote", ReadCommitted, []string{"x+1 y=2", "y+2 x=1"}},
		{"one reads what it writes later", ReadCommitted, []string{"x=1 x+1"}},
		{"a second read finds an aborted write", ReadCommitted, []string{"! r:=1", "r= r=1"}},
		{"each reads what the other wrote, one of them late", ReadCommitted,
			[]string{"x= x=1 y+1", "y=1 x+1"}},
		{"a second read finds another value", SnapshotIsolation, []string{"r:=1", "r= r=1"}},
		{"both write over the same version", SnapshotIsolation, []string{"r= r:=1", "r= r:=2"}},
		{"one of two writes is seen", SnapshotIsolation, []string{"x+1 y+1", "x=1 y=", "y=1"}},
		{"two readers see two orders", SnapshotIsolation, []string{"x+1", "y+1", "x=1 y=", "x= y=1"}},
		{"one misses its own write", ReadCommitted, []string{"r:=1 r="}},
		{"one misses its own append", ReadCommitted, []string{"x+1 x="}},
		{"concurrent appends are never read", SnapshotIsolation, []string{"x= y+1 z+1", "y= x+2 z+2"}},
		{"concurrent writes are never read", SnapshotIsolation, []string{"x= y+1 r:=1", "y= x+2 r:=2"}},
		{"write skew", Serializable, []string{"x= y+1", "y= x+1", "x=1", "y=1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var txns []Txn
			for _, text := range c.txns {
				txns = append(txns, parse(text, 0, 100))
			}
			for _, level := range Consistencies() {
				found := level.Check(txns)
				if got := len(found) > 0; got != level.promises(c.want) {
					t.Errorf("%s: %+v", level, found)
				}
			}
		})
	}
	late := []Txn{parse("r:=1", 0, 1), parse("r=", 2, 3)}
	if Serializable.Check(late) != nil || StrictSerializable.Check(late) == nil {
		t.Error("a stale read is serializable, but not strictly")
	}
}

// TestStoresKeepTheirConsistency runs transactions on a store with snapshot isolation, and on one
// with read committed. Neither may violate its own model, and each must sometimes violate the next
// stronger one.
func TestStoresKeepTheirConsistency(t *testing.T) {
	for _, c := range []struct {
		keeps, breaks Consistency
		snapshots     bool
	}{{SnapshotIsolation, Serializable, true}, {ReadCommitted, SnapshotIsolation, false}} {
		broken := 0
		for seed := range uint64(5_000) {
			txns := concurrent(rand.New(rand.NewPCG(seed, 7)), c.snapshots)
			if found := c.keeps.Check(txns); found != nil {
				t.Fatalf("seed %d, %s: %+v\n%+v", seed, c.keeps, found, txns)
			}
			if c.breaks.Check(txns) != nil {
				broken++
			}
		}
		if broken < 25 {
			t.Errorf("%s was broken %d times", c.breaks, broken)
		}
	}
}

// concurrent interleaves the steps of a few transactions. With snapshots, each reads the state that
// was committed when it began, and is aborted if another one has written one of its keys since. Two
// keys are lists, one is a register.
func concurrent(rng *rand.Rand, snapshots bool) []Txn {
	type running struct {
		txn   Txn
		seen  map[string][]string
		own   []Step
		steps int
	}
	state := map[string][]string{}
	var done []Txn
	var open []*running
	for now, begun := int64(0), 0; begun < 6 || len(open) > 0; now++ {
		if begun < 6 && (len(open) == 0 || rng.IntN(3) == 0) {
			begun++
			open = append(open, &running{txn: Txn{Fate: Committed, From: now}, seen: maps.Clone(state),
				steps: 1 + rng.IntN(4)})
			continue
		}
		at := rng.IntN(len(open))
		r := open[at]
		if r.steps--; r.steps >= 0 {
			s := Step{Kind: Read, Key: []string{"x", "y", "r"}[rng.IntN(3)]}
			if rng.IntN(2) == 0 {
				s.Value = strconv.FormatInt(now+1, 10)
				s.Kind = map[bool]Kind{true: Write, false: Append}[s.Key == "r"]
				r.own = append(r.own, s)
			} else {
				from := state
				if snapshots {
					from = r.seen
				}
				s.Values = after(from, r.own)[s.Key]
			}
			r.txn.Steps = append(r.txn.Steps, s)
			continue
		}
		open = slices.Delete(open, at, at+1)
		r.txn.To = now
		for _, s := range r.own {
			if snapshots && fmt.Sprint(state[s.Key]) != fmt.Sprint(r.seen[s.Key]) {
				r.txn.Fate = Aborted
			}
		}
		if r.txn.Fate == Committed {
			state = after(state, r.own)
		}
		done = append(done, r.txn)
	}
	return done
}

// after returns a state after some steps.
func after(state map[string][]string, steps []Step) map[string][]string {
	next := maps.Clone(state)
	for _, s := range steps {
		if s.Kind == Append {
			next[s.Key] = append(slices.Clone(next[s.Key]), s.Value)
		} else {
			next[s.Key] = []string{s.Value}
		}
	}
	return next
}

// TestForbiddenCycleAmongManyAllowedOnes chains write skews, which snapshot isolation allows, into
// one component, and adds a forbidden cycle at its end. The search has no work to spare.
func TestForbiddenCycleAmongManyAllowedOnes(t *testing.T) {
	defer limit.CycleWork.Lower()()
	const skews = 200
	var allowed []Txn
	for i := range skews { // each reads the keys of both neighbours before they are written
		allowed = append(allowed, parse(fmt.Sprintf("k%d= k%d= k%d+1", i, i+2, i+1), 0, 100))
	}
	if found := SnapshotIsolation.Check(allowed); found != nil {
		t.Fatalf("got %+v, want no anomaly", found)
	}
	last := fmt.Sprintf("k%d= k%d+1", skews, skews+1)
	for want, more := range map[string][]string{
		"G-single":      {last + " x+1 y+1", "x=1 y="},
		"G-nonadjacent": {last + " x+1", "y+1", "x=1 y=", "x= y=1"},
	} {
		txns := slices.Clone(allowed)
		for _, text := range more {
			txns = append(txns, parse(text, 0, 100))
		}
		if found := SnapshotIsolation.Check(txns); len(found) != 1 || found[0].Name != want {
			t.Errorf("got %+v, want %s", found, want)
		}
	}
}
