package program

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/scratch"
	"github.com/raftcheck/raftcheck/harness/stats"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
)

// measurer holds the options of `raftcheck doctor --measure`.
type measurer struct {
	times    int           // attempts for each fault
	budget   time.Duration // time for all attempts of one fault
	runtimes []string
	faults   []nemesis.Fault
}

// measuredFault has the results for a fault on a runtime.
type measuredFault struct {
	seen, heal []time.Duration // of each attempt that was installed
	why        string          // why it was not installed or healed the last time
	evidence   string
}

// measure makes a run on each runtime, and prints how long each fault took.
func measure(cmd *cobra.Command, m measurer, markdown bool) error {
	all := make([]map[string]*measuredFault, len(m.runtimes))
	for i, name := range m.runtimes {
		var err error
		if all[i], err = m.run(cmd, name); err != nil {
			return fmt.Errorf("measure on %s: %w", name, err)
		}
	}
	t := report.Table{Head: []string{"fault", "runtime", "outcome", "tries", "seen", "heal",
		"evidence, of the last"}}
	for _, f := range m.faults {
		for i, name := range m.runtimes {
			res := cmp.Or(all[i][f.Name()], &measuredFault{why: "the budget ran out"})
			t.Rows = append(t.Rows, []string{f.Name(), name, res.outcome(), strconv.Itoa(len(res.seen)),
				short(stats.Median(res.seen)), short(stats.Median(res.heal)), oneLine(res.evidence)})
		}
	}
	w := cmd.OutOrStdout()
	if markdown {
		if err := m.writeHead(w); err != nil {
			return err
		}
	}
	_, err := fmt.Fprint(w, t.Markdown())
	return err
}

// run makes a run in which each fault comes several times, and reads the results from its history.
func (m measurer) run(cmd *cobra.Command, name string) (map[string]*measuredFault, error) {
	dir, remove, err := scratch.Dir("doctor")
	if err != nil {
		return nil, err
	}
	defer remove()
	cfg := config.Default()
	cfg.Store, cfg.Runtime, cfg.Faults = dir, name, nil
	for _, f := range m.faults { // by name, so that none is left out
		cfg.Faults = append(cfg.Faults, nemesis.Spec(f))
	}
	cfg.FaultInterval = m.budget / time.Duration(m.times)
	cfg.FaultDuration, cfg.Quiet = cfg.FaultInterval/2, 0
	cfg.TimeLimit = m.budget*time.Duration(len(m.faults))*8/7 + cfg.FaultInterval // see nemesis.Plan
	q, err := envOf(cmd).Request(cfg, nil)
	if err != nil {
		return nil, err
	}
	live := newLive(cmd.ErrOrStderr(), false, cfg.TimeLimit)
	q.Watch = live.watch(slog.LevelError)
	res := run.Do(cmd.Context(), q)
	live.stop()
	if res.Interrupted || res.Failure != nil {
		return nil, cmp.Or(res.Failure, errors.New("interrupted"))
	}
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if err != nil {
		return nil, err
	}
	return measuredFaults(h), nil
}

// measuredFaults returns how long the faults of a run took, by name.
func measuredFaults(h *history.History) map[string]*measuredFault {
	all := map[string]*measuredFault{}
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
			f = &measuredFault{}
			all[op.F] = f
		}
		took := op.Time - began[v.Step]
		switch {
		case v.Outcome == nemesis.Installed:
			installed[v.Step], f.seen = true, append(f.seen, took)
			evidence, _ := json.Marshal(v.Evidence) // it was read from JSON
			f.evidence = string(evidence)
		case v.Outcome != nemesis.Healed:
			f.why = v.Reason
		case installed[v.Step]:
			f.heal = append(f.heal, took)
		}
	}
	return all
}

// outcome returns the text for a cell of the table.
func (f *measuredFault) outcome() string {
	switch {
	case len(f.seen) > 0 && f.why == "":
		return "installed"
	case len(f.seen) > 0:
		return "installed; last other: " + oneLine(f.why)
	}
	return "not installed: " + oneLine(f.why)
}

// writeHead writes the beginning of nemesis/TIMINGS.md.
func (m measurer) writeHead(w io.Writer) error {
	kernel, err := os.ReadFile("/proc/sys/kernel/osrelease")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, `<!-- Made by "raftcheck doctor --measure %d --markdown". Do not edit. -->

# How long faults take

Medians of up to %d attempts, in one run on each runtime, on %d processors, kernel %s, %s/%s.

A fault is *seen* when a node has run into it, as a cut is when a packet was dropped, and only then
counts as installed. If its target is the leader, the nodes are first asked who leads. A heal that
starts nodes again lasts until they answer.

`, m.times, m.times, runtime.NumCPU(), oneLine(string(kernel)), runtime.GOOS, runtime.GOARCH)
	return err
}

// oneLine returns a text as a short line.
func oneLine(s string) string { return terminal.Clip(strings.Join(strings.Fields(s), " "), 120) }

// short formats a duration with three digits, or zero as "".
func short(d time.Duration) string {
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
