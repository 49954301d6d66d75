package workloads

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// countOps generates operations of a workload and counts them by function and by key.
func countOps(w Workload, l Load) (functions, keys map[string]int) {
	functions, keys = map[string]int{}, map[string]int{}
	ops := w.Operations(rand.New(rand.NewPCG(1, 2)), l)
	for range 2000 {
		op, _ := ops.Next(0, 0)
		functions[op.F]++
		keys[op.Key]++
	}
	return functions, keys
}

func TestEveryWorkloadHonoursLoad(t *testing.T) {
	for _, w := range All() {
		t.Run(w.Name(), func(t *testing.T) {
			read := "read"
			switch w.(type) {
			case Lease: // its operations depend on responses and on the time
				return
			case Watch: // the number of watches does not depend on the load
				read = ""
			case Queue:
				read = "dequeue"
			}
			few, _ := countOps(w, Load{Reads: 0.1})
			many, _ := countOps(w, Load{Reads: 0.9})
			if read != "" && many[read] < 5*few[read] {
				t.Errorf("reads: %v at a tenth, %v at nine", few, many)
			}
			switch w.(type) {
			case Append, Set, logWorkload, Mixed: // new objects replace full ones
				return
			case Bank: // all accounts are one object
				return
			}
			_, even := countOps(w, Load{Keys: 6})
			_, hot := countOps(w, Load{Keys: 6, Skew: 3})
			maps.DeleteFunc(even, func(_ string, n int) bool { return n == 1 }) // written only once
			if len(even) > 6*len(lockKeyPrefixes) {
				t.Errorf("six keys: %v", even)
			}
			most := func(keys map[string]int) (n int) {
				for _, k := range keys {
					n = max(n, k)
				}
				return n
			}
			if most(hot) < 3*most(even) {
				t.Errorf("skew: %v, and without %v", hot, even)
			}
		})
	}
}

func TestPaddedValuesRoundTrip(t *testing.T) {
	store := newMapStore()
	ops := Register{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{ValueBytes: 1000, Reads: 0.01})
	sizes := map[int]int{}
	for range 450 {
		op, _ := ops.Next(0, 0)
		if op.F != "write" {
			continue
		}
		if done := (Register{}).Do(t.Context(), store, op); done.Type != history.Ok {
			t.Fatal(done.Error)
		}
		sizes[len(store.data[op.Key])]++
		read := Register{}.Do(t.Context(), store, history.Op{F: "read", Key: op.Key})
		if string(read.Value) != string(op.Value) {
			t.Fatalf("wrote %s, read %s", op.Value, read.Value)
		}
	}
	if sizes[512] < 100 || len(sizes) < 4 || sizes[1024] > 0 {
		t.Errorf("how many values have which size: %v", sizes)
	}
	if raw := registerValue(sut.Value{Data: "17 ", Present: true}); string(raw) != `"17 "` {
		t.Errorf("a value with a blank that nobody wrote: %s", raw)
	}
}

func TestValuesAreShortAfterTheVolume(t *testing.T) {
	load := Load{ValueBytes: 1024, Volume: 10_000}
	next, total := load.sizeSampler(rand.New(rand.NewPCG(1, 2))), 0
	for range 1000 {
		if size := next(); size > 0 {
			total += 1 << size
		}
	}
	if total < load.Volume || total >= load.Volume+load.ValueBytes {
		t.Errorf("the padded values have %d bytes, want about %d", total, load.Volume)
	}
}

func TestLostPaddingIsDescribed(t *testing.T) {
	value := strconv.FormatInt(encodeSize(1, 5), 10)
	got := registerValue(sut.Value{Data: value, Present: true})
	if want := `"` + value + ` with 0 blanks at its end instead of 16"`; string(got) != want {
		t.Errorf("read %s, want %s", got, want)
	}
}
