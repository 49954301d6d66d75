package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// timingOptions are the options of [timeFaults].
type timingOptions struct {
	Attempts int           // for each fault
	Budget   time.Duration // time for all attempts of one fault
	Runtimes []string
	Faults   []nemesis.Fault
	Markdown bool // print a whole page, not only its table
}

func timingsCmd() *cobra.Command {
	var opts timingOptions
	var faultNames []string
	cmd := &cobra.Command{
		Use: "timings", Short: "Measure how long each fault takes to inject and to heal",
		Example: "  go run ./dev timings --attempts 20 --faults disk", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if opts.Attempts < 1 || opts.Attempts > campaign.MaxRuns {
				return exit.Usagef("--attempts 20", "--attempts %d: want 1 to %d", opts.Attempts,
					campaign.MaxRuns)
			}
			opts.Faults, err = nemesis.Catalog{}.Select(faultNames, config.Default().Nodes)
			if err != nil {
				return exit.Usagef("raftcheck list", "--faults: %v", err)
			}
			return timeFaults(cmd.Context(), envOf(cmd), opts)
		},
	}
	f := cmd.Flags()
	f.IntVar(&opts.Attempts, "attempts", 1, "try every fault this many times")
	f.DurationVar(&opts.Budget, "budget", 4*time.Second, "time limit for each fault on each runtime")
	f.StringSliceVar(&opts.Runtimes, "runtime", []string{"docker", "local"}, "where nodes run")
	f.StringSliceVar(&faultNames, "faults", []string{"all"}, "the faults to try")
	f.BoolVar(&opts.Markdown, "markdown", false, "print a whole page, not only its table")
	return cmd
}

// faultTimings has the measurements of a fault on a runtime.
type faultTimings struct {
	install, heal []time.Duration // time to install and to heal, for each installed attempt
	failure       string          // why the latest failed attempt was not installed or healed
	evidence      string          // of the latest installed attempt
}

// timeFaults makes a run on each runtime, and prints how long each fault took.
func timeFaults(ctx context.Context, env run.Env, opts timingOptions) error {
	all := make([]map[string]*faultTimings, len(opts.Runtimes))
	for i, name := range opts.Runtimes {
		var err error
		if all[i], err = opts.run(ctx, env, name); err != nil {
			return fmt.Errorf("measure on %s: %w", name, err)
		}
	}
	t := render.Table{Head: []string{"fault", "runtime", "outcome", "tries", "seen", "heal",
		"evidence (last attempt)"}}
	for _, f := range opts.Faults {
		for i, name := range opts.Runtimes {
			res := cmp.Or(all[i][f.Name()], &faultTimings{failure: "the budget ran out"})
			t.Rows = append(t.Rows, []string{f.Name(), name, res.outcome(), strconv.Itoa(len(res.install)),
				formatDuration(stats.Median(res.install)), formatDuration(stats.Median(res.heal)),
				oneLine(res.evidence)})
		}
	}
	w := env.Stdout
	if opts.Markdown {
		if err := opts.writeHeader(w); err != nil {
			return err
		}
	}
	_, err := fmt.Fprint(w, t.Markdown())
	return err
}

// run makes a run on the named runtime in which each fault is injected several times, and reads the
// timings from its history.
func (opts timingOptions) run(
	ctx context.Context, env run.Env, name string,
) (map[string]*faultTimings, error) {
	dir, remove, err := scratch.Dir("doctor")
	if err != nil {
		return nil, err
	}
	defer remove()
	cfg := config.Default()
	cfg.Store, cfg.Runtime, cfg.Faults = dir, name, nil
	for _, f := range opts.Faults { // faults that are named are never left out
		cfg.Faults = append(cfg.Faults, nemesis.Spec(f))
	}
	cfg.FaultInterval = opts.Budget / time.Duration(opts.Attempts)
	cfg.FaultDuration, cfg.Quiet = cfg.FaultInterval/2, 0
	// nemesis.Plan fills only 7/8 of the time limit with faults, and leaves the rest for retries.
	cfg.TimeLimit = opts.Budget*time.Duration(len(opts.Faults))*8/7 + cfg.FaultInterval
	q, err := env.Request(run.Plan{Config: cfg})
	if err != nil {
		return nil, err
	}
	res := run.Do(ctx, q)
	if res.Interrupted {
		return nil, exit.With(exit.Interrupted, res.Failure)
	}
	if res.Failure != nil {
		return nil, res.Failure
	}
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if err != nil {
		return nil, err
	}
	return timingsOf(h), nil
}

// timingsOf returns how long the faults of a run took, by the name of the fault.
func timingsOf(h *history.History) map[string]*faultTimings {
	all := map[string]*faultTimings{}
	began, installed := map[int]time.Duration{}, map[int]bool{} // by step
	for op := range h.Ops.Others() {
		var v nemesis.Value
		if op.Process != history.Nemesis || json.Unmarshal(op.Value, &v) != nil || v.Step == 0 {
			continue
		}
		if op.Type == history.Invoke {
			began[v.Step] = op.Time
			continue
		}
		f := all[op.F]
		if f == nil {
			f = &faultTimings{}
			all[op.F] = f
		}
		took := op.Time - began[v.Step]
		switch {
		case v.Outcome == nemesis.Installed:
			installed[v.Step] = true
			f.install = append(f.install, took)
			evidence, _ := json.Marshal(v.Evidence) // it was read from JSON
			f.evidence = string(evidence)
		case v.Outcome != nemesis.Healed:
			f.failure = v.Reason
		case installed[v.Step]:
			f.heal = append(f.heal, took)
		}
	}
	return all
}

// outcome returns the text for the column "outcome" of the table.
func (f *faultTimings) outcome() string {
	switch {
	case len(f.install) > 0 && f.failure == "":
		return "installed"
	case len(f.install) > 0:
		return "installed; last failed attempt: " + oneLine(f.failure)
	}
	return "not installed: " + oneLine(f.failure)
}

// writeHeader writes the beginning of the page, which explains the table.
func (opts timingOptions) writeHeader(w io.Writer) error {
	kernel, err := os.ReadFile("/proc/sys/kernel/osrelease")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, `<!-- Made by the command below. Do not edit. -->

# How long faults take

    go run ./dev timings --attempts %d --budget %v --runtime %s --markdown

Measured with raftcheck %s on %d CPUs, kernel %s, %s/%s, in one run on each runtime.
The times are medians of the attempts that were installed (*tries*); a few attempts give only the
order of magnitude.

*Seen* is the time until the fault has affected a node: for a partition, until a packet was dropped.
Only then does the fault count as installed. If the fault targets the leader, the time includes
finding the leader. *Heal* is the time to remove the fault, until any node that the fault
had stopped responds again.

`, opts.Attempts, opts.Budget, strings.Join(opts.Runtimes, ","), version.String(),
		runtime.NumCPU(), oneLine(string(kernel)), runtime.GOOS, runtime.GOARCH)
	return err
}

// oneLine joins the lines of a text, and shortens the result to fit a cell of the table.
func oneLine(s string) string { return terminal.Clip(strings.Join(strings.Fields(s), " "), 120) }

// formatDuration formats a duration with about three digits, or zero as "".
func formatDuration(d time.Duration) string {
	switch {
	case d == 0:
		return ""
	case d < 10*time.Millisecond:
		return d.Round(10 * time.Microsecond).String()
	case d < time.Second:
		return d.Round(100 * time.Microsecond).String()
	}
	return d.Round(10 * time.Millisecond).String()
}
