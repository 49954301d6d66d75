package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

// subject is raftcheck with one runtime. Its runs are stored below dir.
type subject struct{ program, runtime, dir string }

// result holds the figures of one runtime.
type result struct {
	run, search cost
	latency     time.Duration // the median of the run
	starved     int           // records in the history of the run
	runs        int           // in the search
}

// searchSummary matches the lines in which a search counts its runs.
var searchSummary = regexp.MustCompile(`(\d+) runs?, [\d.]+ a minute`)

func (s subject) measure(search time.Duration) (r result, err error) {
	// The first run of a build makes its images.
	if _, _, err := s.execute("test", "--time-limit=3s", "--nodes=3", "--faults=none"); err != nil {
		return r, err
	}
	if r.run, _, err = s.execute("test", "--seed=11"); err != nil {
		return r, err
	}
	if err := r.readRun(filepath.Join(s.dir, s.runtime, "latest")); err != nil {
		return r, err
	}
	var out string
	if r.search, out, err = s.execute("explore", "--seed=6", "--budget="+search.String()); err != nil {
		return r, err
	}
	counts := searchSummary.FindAllStringSubmatch(out, -1)
	if counts == nil {
		return r, fmt.Errorf("the search did not count its runs:\n%s", out)
	}
	r.runs, err = strconv.Atoi(counts[len(counts)-1][1])
	return r, err
}

// execute runs a command of raftcheck, and returns its cost and its output.
func (s subject) execute(args ...string) (cost, string, error) {
	cmd := exec.Command(s.program,
		append(args, "--runtime="+s.runtime, "--runs-dir="+filepath.Join(s.dir, s.runtime))...)
	fmt.Fprintln(os.Stderr, cmd)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	c, err := costOf(cmd.Run)
	if err != nil {
		return c, "", fmt.Errorf("%v: %w\n%s", cmd, err, &out)
	}
	return c, out.String(), nil
}

// readRun reads the figures of a saved run.
func (r *result) readRun(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "report.json"))
	if err != nil {
		return err
	}
	var report struct {
		Figures struct {
			Total struct {
				Median time.Duration `json:"p50_ns"`
			}
		}
	}
	if err := json.Unmarshal(text, &report); err != nil {
		return fmt.Errorf("read the report of %s: %w", dir, err)
	}
	r.latency = report.Figures.Total.Median
	text, err = os.ReadFile(filepath.Join(dir, "history.jsonl"))
	r.starved = bytes.Count(text, []byte(`"f":"starved"`))
	return err
}
