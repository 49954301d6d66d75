package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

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

// MeasureOptions are the options of [Measure].
type MeasureOptions struct {
	Attempts int           // for each fault
	Budget   time.Duration // time for all attempts of one fault
	Runtimes []string
	Faults   []nemesis.Fault
	Markdown bool // print the whole page nemesis/TIMINGS.md, not only its table
	// Watch starts to show the progress of a run with the given time limit, until stop is called.
	Watch func(limit time.Duration) (w run.Watch, stop func())
}

// measuredFault has the results for a fault on a runtime.
type measuredFault struct {
	seen, heal []time.Duration // of each attempt that was installed
	why        string          // why it was not installed or healed the last time
	evidence   string
}

// Measure makes a run on each runtime, and prints how long each fault took.
func Measure(ctx context.Context, env run.Env, m MeasureOptions) error {
	all := make([]map[string]*measuredFault, len(m.Runtimes))
	for i, name := range m.Runtimes {
		var err error
		if all[i], err = m.run(ctx, env, name); err != nil {
			return fmt.Errorf("measure on %s: %w", name, err)
		}
	}
	t := report.Table{Head: []string{"fault", "runtime", "outcome", "tries", "seen", "heal",
		"evidence, of the last"}}
	for _, f := range m.Faults {
		for i, name := range m.Runtimes {
			res := cmp.Or(all[i][f.Name()], &measuredFault{why: "the budget ran out"})
			t.Rows = append(t.Rows, []string{f.Name(), name, res.outcome(), strconv.Itoa(len(res.seen)),
				short(stats.Median(res.seen)), short(stats.Median(res.heal)), oneLine(res.evidence)})
		}
	}
	w := env.Stdout
	if m.Markdown {
		if err := m.writeHead(w); err != nil {
			return err
		}
	}
	_, err := fmt.Fprint(w, t.Markdown())
	return err
}

// run makes a run in which each fault comes several times, and reads the results from its history.
func (m MeasureOptions) run(
	ctx context.Context, env run.Env, name string,
) (map[string]*measuredFault, error) {
	dir, remove, err := scratch.Dir("doctor")
	if err != nil {
		return nil, err
	}
	defer remove()
	cfg := config.Default()
	cfg.Store, cfg.Runtime, cfg.Faults = dir, name, nil
	for _, f := range m.Faults { // by name, so that none is left out
		cfg.Faults = append(cfg.Faults, nemesis.Spec(f))
	}
	cfg.FaultInterval = m.Budget / time.Duration(m.Attempts)
	cfg.FaultDuration, cfg.Quiet = cfg.FaultInterval/2, 0
	cfg.TimeLimit = m.Budget*time.Duration(len(m.Faults))*8/7 + cfg.FaultInterval // see nemesis.Plan
	q, err := env.Request(cfg, nil)
	if err != nil {
		return nil, err
	}
	var stop func()
	q.Watch, stop = m.Watch(cfg.TimeLimit)
	res := run.Do(ctx, q)
	stop()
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
func (m MeasureOptions) writeHead(w io.Writer) error {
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

`, m.Attempts, m.Attempts, runtime.NumCPU(), oneLine(string(kernel)), runtime.GOOS, runtime.GOARCH)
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
