package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/dev/internal/cpucost"
)

// The files in the directory of a measurement.
const (
	systemFile = "raftnode.yaml"
	suiteFile  = "night.yaml"
	outputFile = "output.txt"
	runsDir    = "store"
	reportsDir = "reports"
	linksDir   = "links"
)

// measure runs a night (raftcheck suite or explore) in a new directory DIR, and saves the
// measurement as DIR.json.
func (o *options) measure(program string, flags []string) (*measurement, error) {
	dir, err := filepath.Abs(filepath.Join(o.out, time.Now().Format("20060102-150405.000")))
	if err != nil {
		return nil, err
	}
	if program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	args, err := o.prepare(program, dir)
	if err != nil {
		return nil, err
	}
	cmd := commandIn(dir, program, slices.Concat(args, []string{"--runtime=docker",
		"--out=" + reportsDir, fmt.Sprint("--seed=", o.seed), fmt.Sprint("--budget=", o.budget)},
		flags)...)
	fmt.Fprintf(os.Stderr, "%v > %s\n", cmd, filepath.Join(dir, outputFile))
	m := &measurement{Command: cmd.String(), Settings: o.settings}
	if m.Cost, err = runNight(cmd); err != nil {
		return nil, err
	}
	m.ExitCode = cmd.ProcessState.ExitCode()
	if m.Runs, err = readRuns(dir); err != nil {
		return nil, fmt.Errorf("raftcheck exited with code %d; see its output: %w", m.ExitCode, err)
	}
	text, err := json.Marshal(m)
	if err == nil {
		err = os.WriteFile(dir+".json", text, 0o644)
	}
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(os.Stderr, "saved", dir+".json")
	return m, os.RemoveAll(filepath.Join(dir, linksDir))
}

func commandIn(dir, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	return cmd
}

// prepare writes the files of a night into dir, and returns the first arguments for raftcheck.
func (o *options) prepare(program, dir string) ([]string, error) {
	if err := os.MkdirAll(filepath.Join(dir, runsDir), 0o755); err != nil {
		return nil, err
	}
	if err := o.writeSystem(dir); err != nil {
		return nil, err
	}
	const system = "--system=" + systemFile
	// The first run of a build makes its images. If it fails, the night reports why.
	_ = commandIn(dir, program, "test", system, "--runtime=docker", "--runs-dir=warm-up",
		"--time-limit=2s", "--nodes=3", "--faults=none").Run()
	if o.explore {
		return []string{"explore", system}, nil
	}
	text, err := output(commandIn(dir, program, "init", "--suite", system))
	if err != nil {
		return nil, err
	}
	return []string{"suite", suiteFile},
		os.WriteFile(filepath.Join(dir, suiteFile), []byte(withSettings(text, o.settings...)), 0o644)
}

// writeSystem writes raftnode's system file without a trace. It builds the node if there is none.
func (o *options) writeSystem(dir string) error {
	example, err := os.ReadFile(filepath.Join(o.checkout, "examples", systemFile))
	if err != nil {
		return err
	}
	if o.node == "" {
		o.node = filepath.Join(dir, "raftnode")
		if err := buildNode(o.checkout, o.mutants, o.node); err != nil {
			return err
		}
	}
	node, err := filepath.Abs(o.node)
	if err != nil {
		return err
	}
	text := withSettings(strings.ReplaceAll(string(example), "--trace-entries", "--no-trace"),
		"trace: false", "binary: "+strconv.Quote(node))
	return os.WriteFile(filepath.Join(dir, systemFile), []byte(text), 0o644)
}

// withSettings adds lines to a YAML file, and removes the top-level lines with the same keys.
func withSettings(yaml string, lines ...string) string {
	for _, line := range lines {
		key, _, _ := strings.Cut(line, ":")
		old := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(key) + `:.*\n`)
		yaml = old.ReplaceAllString(yaml, "") + line + "\n"
	}
	return yaml
}

// runNight runs cmd, keeps hard links to the files of its runs, and returns its CPU cost. A
// nonzero exit code is not an error.
func runNight(cmd *exec.Cmd) (cpucost.Cost, error) {
	out, err := os.Create(filepath.Join(cmd.Dir, outputFile))
	if err != nil {
		return cpucost.Cost{}, err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	stop, err := linkRuns(filepath.Join(cmd.Dir, runsDir), filepath.Join(cmd.Dir, linksDir))
	if err != nil {
		return cpucost.Cost{}, err
	}
	cost, err := cpucost.Of(func() error {
		if err := cmd.Run(); cmd.ProcessState == nil {
			return err
		}
		return nil
	})
	return cost, errors.Join(err, stop())
}
