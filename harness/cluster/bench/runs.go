package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/internal/testkit/cpucost"
)

// benchmark measures the raftcheck binary at program on one runtime. The runs are stored below dir.
type benchmark struct{ program, runtime, dir string }

// result holds the metrics of one search ("raftcheck explore").
type result struct {
	cpucost.Cost
	runs, faults int // only runs that ended within the time budget are counted
}

// measure runs one search of the given duration, and returns its metrics.
func (b benchmark) measure(search time.Duration, seed string) (r result, err error) {
	// Warm up with a short run, so that building the images is not measured.
	if _, err := b.execute("test", "--time-limit=2s", "--nodes=3", "--faults=none"); err != nil {
		return r, err
	}
	if r.Cost, err = b.execute("explore", "--seed="+seed, "--budget="+search.String()); err != nil {
		return r, err
	}
	text, err := os.ReadFile(filepath.Join(b.dir, "explore", "suite.json"))
	if err != nil {
		return r, err
	}
	var suite struct{ Runs []struct{ Faults int } }
	if err := json.Unmarshal(text, &suite); err != nil {
		return r, fmt.Errorf("read the results of the search: %w", err)
	}
	for _, run := range suite.Runs {
		r.runs, r.faults = r.runs+1, r.faults+run.Faults
	}
	return r, nil
}

// execute runs a command of raftcheck, and returns its cost.
func (b benchmark) execute(args ...string) (cpucost.Cost, error) {
	cmd := exec.Command(b.program, append(args, "--runtime="+b.runtime, "--runs-dir="+b.dir)...)
	fmt.Fprintln(os.Stderr, cmd)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	c, err := cpucost.Of(cmd.Run)
	if err != nil {
		return c, fmt.Errorf("%v: %w\n%s", cmd, err, &out)
	}
	return c, nil
}
