// Command bench compares the CPU cost of the runtimes. For each seed it runs a search ("raftcheck
// explore") on Docker and then in namespaces, and at the end it prints a Markdown table. It
// measures the whole machine, which must run Linux and the Docker engine, and be idle otherwise.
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
	searchBudget := flag.Duration("search", 3*time.Minute, "the length of each search")
	seeds := flag.String("seeds", "6 7 8", "the seeds of the searches")
	flag.Parse()
	if err := compare(*program, *searchBudget, strings.Fields(*seeds)); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func compare(program string, searchBudget time.Duration, seeds []string) error {
	dir, err := os.MkdirTemp("", "raftcheck-bench-")
	if err != nil {
		return err
	}
	var results [2][]result
	for _, seed := range seeds {
		for i, runtime := range []string{"docker", "local"} {
			b := benchmark{program, runtime, filepath.Join(dir, runtime+"-"+seed)}
			r, err := b.measure(searchBudget, seed)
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
	rowPerSearch := func(name, format string, value func(result) float64) {
		row(name, func(all []result) string {
			var cells []string
			for _, r := range all {
				cells = append(cells, fmt.Sprintf(format, value(r)))
			}
			return strings.Join(cells, ", ")
		})
	}
	rowOfCPUShare := func(name string, seconds func(result) float64) {
		row(name, func(all []result) string {
			return fmt.Sprintf("%.0f %%", 100*perCPUSecond(all, seconds))
		})
	}
	faults := func(r result) float64 { return float64(r.faults) }
	rowPerSearch("runs", "%.0f", func(r result) float64 { return float64(r.runs) })
	rowPerSearch("faults", "%.0f", faults)
	rowPerSearch("CPU seconds", "%.0f", func(r result) float64 { return r.Busy })
	rowPerSearch("faults per CPU second", "%.2f", func(r result) float64 { return faults(r) / r.Busy })
	rowOfCPUShare("share of the CPU time: the nodes", func(r result) float64 {
		return r.By[cpucost.Nodes]
	})
	rowOfCPUShare("raftcheck, its agents and clients", func(r result) float64 {
		return r.By[cpucost.Raftcheck] + r.By[cpucost.Agents] + r.By[cpucost.Driver]
	})
	rowOfCPUShare("the rest: the engine, runc, other processes", func(r result) float64 {
		return r.By[cpucost.Engine] + r.By[cpucost.Other]
	})
	fmt.Fprintf(w, "\nfaults per CPU second, Docker to namespaces: %.2f\n",
		perCPUSecond(docker, faults)/perCPUSecond(local, faults))
}

// perCPUSecond returns the sum of a value over all searches, divided by their CPU seconds.
func perCPUSecond(all []result, value func(result) float64) float64 {
	var sum, busy float64
	for _, r := range all {
		sum, busy = sum+value(r), busy+r.Busy
	}
	return sum / busy
}
