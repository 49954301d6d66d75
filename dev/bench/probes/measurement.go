package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/dev/internal/cpucost"
)

// measurement is the result of one night: one invocation of raftcheck suite or explore.
type measurement struct {
	Command  string       `json:"command"`
	Settings []string     `json:"settings,omitempty"`
	ExitCode int          `json:"exit_code"`
	Cost     cpucost.Cost `json:"cost"`
	// Runs are the runs of the search, without controls and replays.
	Runs []run `json:"runs"`
}

// run describes one test run. The first group of fields comes from its row in suite.json,
// and the second from the files in its directory.
type run struct {
	Search   bool      `json:"search"`
	Seed     uint64    `json:"seed"`
	Outcome  string    `json:"outcome"`
	Cut      bool      `json:"cut,omitempty"` // the time budget ended the run early
	Ops      int       `json:"ops"`
	Faults   int       `json:"faults"`
	Problems []problem `json:"problems,omitempty"`
	Dir      string    `json:"dir,omitempty"`

	Logs     int             `json:"logs"` // the number of node logs that were read
	Probes   []string        `json:"probes,omitempty"`
	HeldOut  []string        `json:"held_out_probes,omitempty"`
	Bugs     []string        `json:"bugs,omitempty"`
	Config   json.RawMessage `json:"config,omitempty"`
	Schedule json.RawMessage `json:"schedule,omitempty"`
	Timing   json.RawMessage `json:"timing,omitempty"`
}

type problem struct {
	Outcome string `json:"outcome"`
	Class   string `json:"class"`
	Message string `json:"message,omitempty"`
}

var (
	probeLine = regexp.MustCompile(`PROBE-([A-Z]\d\d)`)
	bugLine   = regexp.MustCompile(`BUG-TRIGGERED ([A-Z]\d\d)`)
)

// readRuns returns the runs of the search in the directory of a measurement.
func readRuns(dir string) ([]run, error) {
	var suite struct{ Runs []run }
	if err := readJSON(filepath.Join(dir, reportsDir, "suite.json"), &suite); err != nil {
		return nil, err
	}
	// Names begin with the time, so a run precedes its replays, which have the same seed.
	linked, _ := os.ReadDir(filepath.Join(dir, linksDir)) // the tables count the missing runs
	bySeed := map[uint64][]string{}
	for _, e := range linked {
		var config struct{ Seed uint64 }
		path := filepath.Join(dir, linksDir, e.Name())
		if readJSON(filepath.Join(path, "config.json"), &config) == nil {
			bySeed[config.Seed] = append(bySeed[config.Seed], path)
		}
	}
	runs := slices.DeleteFunc(suite.Runs, func(r run) bool { return !r.Search })
	for i, r := range runs {
		if paths := bySeed[r.Seed]; len(paths) > 0 {
			bySeed[r.Seed] = paths[1:]
			if err := runs[i].readFiles(paths[0]); err != nil {
				return nil, err
			}
		}
	}
	return runs, nil
}

// readFiles fills in r from the run's files in dir. Missing files are ignored.
func (r *run) readFiles(dir string) error {
	r.Config, _ = os.ReadFile(filepath.Join(dir, "config.json"))
	r.Schedule, _ = os.ReadFile(filepath.Join(dir, "schedule.json"))
	r.Timing, _ = os.ReadFile(filepath.Join(dir, "timing.json"))
	logs, _ := os.ReadDir(filepath.Join(dir, "nodes"))
	var fired, bugs []string
	for _, e := range logs {
		text, err := os.ReadFile(filepath.Join(dir, "nodes", e.Name()))
		if err != nil {
			return err
		}
		fired = append(fired, captures(probeLine, string(text))...)
		bugs = append(bugs, captures(bugLine, string(text))...)
	}
	r.Logs, r.Bugs = len(logs), sortedSet(bugs)
	_, heldOut := probes()
	for _, name := range sortedSet(fired) {
		if slices.Contains(heldOut, name) {
			r.HeldOut = append(r.HeldOut, name)
		} else {
			r.Probes = append(r.Probes, name)
		}
	}
	return nil
}

// count returns the number of runs that match.
func (m *measurement) count(matches func(run) bool) (n float64) {
	for _, r := range m.Runs {
		if matches(r) {
			n++
		}
	}
	return n
}

// runsWithProbe returns the number of runs in which a probe fired.
func (m *measurement) runsWithProbe(probe string) float64 {
	return m.count(func(r run) bool {
		return slices.Contains(r.Probes, probe) || slices.Contains(r.HeldOut, probe)
	})
}

func (m *measurement) perCPUMinute(n float64) float64 { return 60 * n / m.Cost.Busy }

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}
