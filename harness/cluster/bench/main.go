// Command bench compares the costs of the runtimes: it makes the default run and a search, on
// Docker and in namespaces, one after another, and prints a table in Markdown. It measures the
// whole machine, which must run Linux and the Docker engine, and be idle otherwise.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"time"
)

func main() {
	program := flag.String("raftcheck", "bin/raftcheck", "the program to measure")
	search := flag.Duration("search", 3*time.Minute, "the length of each search")
	flag.Parse()
	if err := compare(*program, *search); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func compare(program string, search time.Duration) error {
	dir, err := os.MkdirTemp("", "raftcheck-bench-")
	if err != nil {
		return err
	}
	var results [2]result
	for i, runtime := range []string{"docker", "local"} {
		if results[i], err = (subject{program, runtime, dir}).measure(search); err != nil {
			return errors.Join(err, fmt.Errorf("the runs are in %s", dir))
		}
	}
	writeTable(os.Stdout, results[0], results[1], search)
	return os.RemoveAll(dir)
}

func writeTable(w io.Writer, docker, local result, search time.Duration) {
	fmt.Fprint(w, "| | Docker | namespaces |\n|---|--:|--:|\n")
	row := func(name, format string, value func(result) float64) {
		fmt.Fprintf(w, "| %s | "+format+" | "+format+" |\n", name, value(docker), value(local))
	}
	share := func(name string, seconds func(cost) float64) {
		row(name, "%.0f %%", func(r result) float64 {
			return 100 * seconds(r.run) / (r.run.busy + r.run.idle)
		})
	}
	share("processors busy", func(c cost) float64 { return c.busy })
	share("of that, the nodes", func(c cost) float64 { return c.by[nodes] })
	share("the engine and its shims", func(c cost) float64 { return c.by[engine] })
	share("raftcheck, its agents and clients", func(c cost) float64 { return c.by[harness] })
	share("the rest: runc, the kernel, other programs", func(c cost) float64 {
		return max(0, c.busy-c.by[nodes]-c.by[engine]-c.by[harness])
	})
	row("processor time", "%.1f s", func(r result) float64 { return r.run.busy })
	row("median latency", "%.1f ms", func(r result) float64 { return 1000 * r.latency.Seconds() })
	row("records of a starved node", "%.0f", func(r result) float64 { return float64(r.starved) })
	row("command to verdict", "%.0f s", func(r result) float64 { return r.run.took.Seconds() })
	row(fmt.Sprintf("runs in a search of %v", search), "%.0f",
		func(r result) float64 { return float64(r.runs) })
	row("processor time for each of them", "%.1f s",
		func(r result) float64 { return r.search.busy / float64(r.runs) })

	fmt.Fprintf(w, "\nprocessor time, Docker to namespaces: %.2f (aim: at most 1.4)\n",
		docker.run.busy/local.run.busy)
	fmt.Fprintf(w, "runs in a search, Docker to namespaces: %.2f (aim: at least 0.67)\n",
		float64(docker.runs)/float64(local.runs))
	fmt.Fprintf(w, "records of a starved node on Docker: %d (aim: 0)\n", docker.starved)
}
