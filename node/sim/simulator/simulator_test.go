package simulator

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // runs are short-lived, and the heap is small
	m.Run()
}

// runAll runs the first n multiples of every as seeds, on all processors, and sums their
// statistics.
func runAll(t *testing.T, n, every uint64) (total Stats) {
	t.Helper()
	var next atomic.Uint64
	var mu sync.Mutex // guards total
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1); i <= n; i = next.Add(1) {
				seed := i * every
				res := Run(seed, nil)
				if res.Violation != nil {
					t.Errorf("%s\nrepeat it: go run ./node/sim -seed %d -v", res.Violation, seed)
				}
				mu.Lock()
				total.Add(&res.Stats)
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	t.Logf("%+v", total)
	return total
}

// TestSeeds runs a few hundred seeds; each must keep every invariant, and together they must cover
// every kind of event.
func TestSeeds(t *testing.T) {
	seeds := uint64(300)
	if testing.Short() {
		seeds = 50
	}
	total := runAll(t, seeds, 1)
	for what, n := range map[string]int{
		"elections": total.Elections, "commits": total.Commits, "writes": total.Writes,
		"reads": total.Reads, "undecided operations": total.Undecided, "crashes": total.Crashes,
		"partitions": total.Partitions, "pauses": total.Pauses, "snapshots": total.Snapshots,
		"installed snapshots": total.Installs, "membership changes": total.Configs,
	} {
		if n < 100 {
			t.Errorf("only %d %s in %d seeds: the simulation tests too little", n, what, seeds)
		}
	}
}

// TestRealStorage runs seeds in which the nodes keep their data with raftnode's own log, snapshots
// and state machine, on disks that fail, lose writes and tear them.
func TestRealStorage(t *testing.T) {
	seeds := uint64(40)
	if testing.Short() {
		seeds = 12
	}
	total := runAll(t, seeds, realEvery)
	if total.Real != int(seeds) || total.DiskErrors < 5 || total.Crashes < 100 ||
		total.Installs < 10 {
		t.Errorf("the simulation tests too little of the storage: %+v", total)
	}
}

// TestStarvedClusterElects makes messages and disk writes take up to two election timeouts, so that
// votes arrive after the next election has begun. A leader must still be elected.
func TestStarvedClusterElects(t *testing.T) {
	plan := Benchmark(5, 1, 20*second)
	plan.Clients = 0
	plan.Jitter, plan.SyncJitter = 600*millisecond, 600*millisecond
	for seed := range uint64(10) {
		res := RunPlan(plan, rand.New(rand.NewPCG(seed, 1)), nil)
		if res.Stats.Elections == 0 {
			t.Errorf("seed %d: no leader in 30 s", seed)
		}
	}
}

// TestSameSeedSameRun checks that a seed gives the same digest twice, and that logging does not
// change the run.
func TestSameSeedSameRun(t *testing.T) {
	for seed := uint64(1); seed <= 12; seed++ {
		var log bytes.Buffer
		first, second := Run(seed, nil), Run(seed, &log)
		if first.Digest != second.Digest || first.Stats != second.Stats {
			t.Errorf("seed %d: %016x %+v, then %016x %+v",
				seed, first.Digest, first.Stats, second.Digest, second.Stats)
		}
		if log.Len() == 0 {
			t.Errorf("seed %d: nothing was written down", seed)
		}
	}
	if a, b := Run(1, nil), Run(2, nil); a.Digest == b.Digest {
		t.Error("two seeds gave the same run")
	}
}

// BenchmarkHealthy measures a second of a healthy cluster with 100 operations a second.
func BenchmarkHealthy(b *testing.B) {
	plan := Benchmark(3, 100, second)
	for b.Loop() {
		if res := RunPlan(plan, rand.New(rand.NewPCG(1, 1)), nil); res.Violation != nil {
			b.Fatal(res.Violation)
		}
	}
}
