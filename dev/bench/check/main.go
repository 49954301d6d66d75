// Command bench compares the linearizability checker with plain porcupine, on the same simulated
// histories: CPU time and peak memory of each, as ratios.
//
//	go run ./dev/bench/check                      the default histories and the grid totals
//	go run ./dev/bench/check -grid unique         each of 216 histories of unique values
//	go run ./dev/bench/check -grid cas            each of 48 with refused compare-and-sets
//	go run ./dev/bench/check -grid small          each of 108 with five values
//	go run ./dev/bench/check -grid … -porcupine   also with porcupine; takes 15 minutes
//	go run ./dev/bench/check -kubernetes DIR      write a history as etcd's robustness tests do
//
// Each measurement runs in its own process. The time is CPU time, user and system, and the memory
// is the growth of the resident set during the decision; neither includes the simulation of the
// history. Porcupine is stopped at -limit and -memory, and then skipped for longer histories of the
// same kind.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

func main() {
	var (
		grid      = flag.String("grid", "", "each history of this grid: unique, cas or small")
		porcupine = flag.Bool("porcupine", false, "run porcupine on the grid, too")
		limit     = flag.Duration("limit", 0, "processor time for porcupine; 0 is 60s, 5s in a grid")
		memory    = flag.Int64("memory", 8<<10, "memory for porcupine, in MiB")
		child     = flag.String("child", "", "used by the program itself: what is measured")
		params    = flag.String("params", "", "used by the program itself: the history")
	)
	kubernetes := flag.String("kubernetes", "", "write a history of pods into this directory")
	var pods simulate.Kubernetes
	flag.IntVar(&pods.Ops, "ops", 10_000, "of -kubernetes: operations in all")
	flag.IntVar(&pods.Clients, "clients", 16, "of -kubernetes: how many work at once")
	flag.IntVar(&pods.Nodes, "nodes", 3, "of -kubernetes: how many nodes are watched")
	flag.BoolVar(&pods.Missed, "missed", false, "of -kubernetes: plant a watch that lacks an event")
	flag.BoolVar(&pods.Stale, "stale", false, "of -kubernetes: plant a list that is out of date")
	flag.Parse()
	if *kubernetes != "" {
		if err := pods.Write(*kubernetes); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if *child != "" {
		if err := runChild(*child, *params, *limit, *memory<<20); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	b := &bench{limit: *limit, memory: *memory, porcupine: *porcupine || *grid == ""}
	if *limit == 0 {
		b.limit = 5 * time.Second
		if *grid == "" {
			b.limit = time.Minute
		}
	}
	if err := b.run(context.Background(), *grid); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// row is a history to measure.
type row struct {
	name string
	simulate.Params
}

func gridNamed(name string) ([]row, error) {
	switch name {
	case "":
		return namedRows(), nil
	case "unique":
		return combinations([]int{1e3, 1e4, 1e5, 1e6}, []int{5, 20, 100}, []int{1, 10, 100},
			[]float64{0, .01, .05}, simulate.Params{Reads: .5}), nil
	case "cas":
		return combinations([]int{1e3, 1e4, 1e5}, []int{5, 20}, []int{1, 10}, []float64{0, .01},
			simulate.Params{Reads: .5, CAS: .3}), nil
	case "small":
		return combinations([]int{1e3, 1e4, 1e5}, []int{5, 10, 20}, []int{1, 4}, []float64{0, .01, .05},
			simulate.Params{Reads: .5, CAS: .25, Values: 5}), nil
	}
	return nil, fmt.Errorf("unknown grid %q: there is unique, cas and small", name)
}

// combinations returns every combination of the parameters, each once legal and once with a stale
// read.
func combinations(ops, clients, keys []int, info []float64, base simulate.Params) (rows []row) {
	for _, c := range clients {
		for _, k := range keys {
			for _, i := range info {
				for _, stale := range []bool{false, true} {
					for _, n := range ops {
						p := base
						p.Ops, p.Clients, p.Keys, p.Indeterminate = n, c, k, i
						p.Stale, p.Seed = stale, 1
						rows = append(rows, row{label(p), p})
					}
				}
			}
		}
	}
	return rows
}

func label(p simulate.Params) string {
	s := fmt.Sprintf("%d ops, %d clients, %d keys, %g %%", p.Ops, p.Clients, p.Keys,
		100*p.Indeterminate)
	if p.CAS > 0 {
		s += fmt.Sprintf(", %g %% cas", 100*p.CAS)
	}
	if p.Values > 0 {
		s += fmt.Sprintf(", %d values", p.Values)
	}
	if p.Stale {
		return s + ", stale read"
	}
	return s
}

// namedRows returns the histories of the default table.
func namedRows() (rows []row) {
	for _, p := range []simulate.Params{
		{Ops: 1e5, Clients: 5, Keys: 1, Indeterminate: .01},
		{Ops: 1e5, Clients: 20, Keys: 10, Indeterminate: .05},
		{Ops: 1e4, Clients: 100, Keys: 10, Indeterminate: .01, Stale: true},
		{Ops: 1e6, Clients: 20, Keys: 1, Indeterminate: .05},
		{Ops: 1e5, Clients: 20, Keys: 1, Indeterminate: .01, CAS: .3},
		{Ops: 1e5, Clients: 5, Keys: 1, Indeterminate: .01, CAS: .25, Values: 5},
		{Ops: 1e5, Clients: 20, Keys: 1, Indeterminate: .01, CAS: .25, Values: 5},
	} {
		p.Reads, p.Seed = .5, 1
		rows = append(rows, row{label(p), p})
	}
	return rows
}
