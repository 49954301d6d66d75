// Command bench compares the costs of the runtimes: it makes a search with each of some seeds, on
// Docker and in namespaces in turns, and prints a table in Markdown. It measures the
// whole machine, which must run Linux and the Docker engine, and be idle otherwise.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/testkit/cpucost"
)

func main() {
	program := flag.String("raftcheck", "bin/raftcheck", "the program to measure")
	search := flag.Duration("search", 3*time.Minute, "the length of each search")
	seeds := flag.String("seeds", "6 7 8", "the seeds of the searches")
	flag.Parse()
	if err := compare(*program, *search, strings.Fields(*seeds)); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func compare(program string, search time.Duration, seeds []string) error {
	dir, err := os.MkdirTemp("", "raftcheck-bench-")
	if err != nil {
		return err
	}
	var results [2][]result
	for _, seed := range seeds {
		for i, runtime := range []string{"docker", "local"} {
			r, err := subject{program, runtime, filepath.Join(dir, runtime+"-"+seed)}.measure(search, seed)
			if err != nil {
				return errors.Join(err, fmt.Errorf("the runs are in %s", dir))
			}
			results[i] = append(results[i], r)
		}
	}
	writeTable(os.Stdout, results[0], results[1])
	return os.RemoveAll(dir)
}

func writeTable(w io.Writer, docker, local []result) {
	fmt.Fprint(w, "| | Docker | namespaces |\n|---|--:|--:|\n")
	row := func(name string, cell func([]result) string) {
		fmt.Fprintf(w, "| %s | %s | %s |\n", name, cell(docker), cell(local))
	}
	each := func(name, format string, value func(result) float64) {
		row(name, func(all []result) string {
			var cells []string
			for _, r := range all {
				cells = append(cells, fmt.Sprintf(format, value(r)))
			}
			return strings.Join(cells, ", ")
		})
	}
	share := func(name string, seconds func(result) float64) {
		row(name, func(all []result) string { return fmt.Sprintf("%.0f %%", 100*perCPU(all, seconds)) })
	}
	faults := func(r result) float64 { return float64(r.faults) }
	each("runs", "%.0f", func(r result) float64 { return float64(r.runs) })
	each("faults", "%.0f", faults)
	each("CPU seconds", "%.0f", func(r result) float64 { return r.Busy })
	each("faults per CPU second", "%.2f", func(r result) float64 { return faults(r) / r.Busy })
	share("share of the CPU time: the nodes", func(r result) float64 { return r.By[cpucost.Nodes] })
	share("raftcheck, its agents and clients", func(r result) float64 {
		return r.By[cpucost.Raftcheck] + r.By[cpucost.Agents] + r.By[cpucost.Driver]
	})
	share("the rest: the engine, runc, other processes", func(r result) float64 {
		return r.By[cpucost.Engine] + r.By[cpucost.Other]
	})
	fmt.Fprintf(w, "\nfaults per CPU second, Docker to namespaces: %.2f\n",
		perCPU(docker, faults)/perCPU(local, faults))
}

// perCPU returns the sum of a value over all searches, divided by their CPU seconds.
func perCPU(all []result, value func(result) float64) float64 {
	var sum, busy float64
	for _, r := range all {
		sum, busy = sum+value(r), busy+r.Busy
	}
	return sum / busy
}
