package main

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/raftcheck/raftcheck/dev/internal/cpucost"
)

// table has a column for each measurement.
type table struct {
	w       io.Writer
	columns []*measurement
}

func writeTables(w io.Writer, columns []*measurement, showHeldOut bool) {
	for i, m := range columns {
		fmt.Fprintf(w, "%c: %s; exit code %d\n", 'A'+i,
			strings.Join(append([]string{m.Command}, m.Settings...), "; "), m.ExitCode)
	}
	aligned := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	t := table{aligned, columns}
	t.writeRuns()
	t.writeCPU()
	tuning, heldOut := probes()
	t.writeProbes("probes", tuning)
	if showHeldOut {
		t.writeProbes("held-out probes", heldOut)
	}
	for i, m := range columns {
		writeFailures(aligned, 'A'+rune(i), m)
	}
	_ = aligned.Flush()
}

func (t table) heading(title string) {
	fmt.Fprintf(t.w, "\n%s\tA", title)
	for i := range t.columns[1:] {
		fmt.Fprintf(t.w, "\t%c\t%[1]c/A", 'B'+i)
	}
	fmt.Fprintln(t.w)
}

// row writes the text of each cell, and the ratio of its value to that of the first cell.
func (t table) row(name string, cell func(*measurement) (string, float64)) {
	text, first := cell(t.columns[0])
	fmt.Fprintf(t.w, "%s\t%s", name, text)
	for _, m := range t.columns[1:] {
		text, value := cell(m)
		ratio := "-"
		if first > 0 {
			ratio = fmt.Sprintf("%.2f", value/first)
		}
		fmt.Fprintf(t.w, "\t%s\t%s", text, ratio)
	}
	fmt.Fprintln(t.w)
}

func (t table) numberRow(name, format string, value func(*measurement) float64) {
	t.row(name, func(m *measurement) (string, float64) {
		return fmt.Sprintf(format, value(m)), value(m)
	})
}

func (t table) countRow(name string, matches func(run) bool) {
	t.numberRow(name, "%.0f", func(m *measurement) float64 { return m.count(matches) })
}

func (t table) writeRuns() {
	t.heading("runs of the search")
	t.countRow("all", func(run) bool { return true })
	var outcomes []string
	for _, m := range t.columns {
		for _, r := range m.Runs {
			outcomes = append(outcomes, r.Outcome)
		}
	}
	for _, outcome := range sortedSet(outcomes) {
		t.countRow(outcome, func(r run) bool { return r.Outcome == outcome })
	}
	t.countRow("cut by the budget", func(r run) bool { return r.Cut })
	t.countRow("node logs not seen", func(r run) bool { return r.Logs == 0 })
	t.countRow("timing.json not seen", func(r run) bool { return r.Timing == nil })
}

func (t table) writeCPU() {
	t.heading("seconds")
	t.numberRow("elapsed", "%.0f", func(m *measurement) float64 { return m.Cost.Took.Seconds() })
	t.numberRow("idle CPU", "%.0f", func(m *measurement) float64 { return m.Cost.Idle })
	t.numberRow("busy CPU", "%.0f", func(m *measurement) float64 { return m.Cost.Busy })
	t.numberRow("busy CPU per run", "%.1f", func(m *measurement) float64 {
		return m.Cost.Busy / float64(len(m.Runs))
	})
	for _, kind := range cpucost.Kinds() {
		t.row("  "+string(kind), func(m *measurement) (string, float64) {
			perRun := m.Cost.By[kind] / float64(len(m.Runs))
			return fmt.Sprintf("%.1f (%.0f %%)", perRun, 100*m.Cost.By[kind]/m.Cost.Busy), perRun
		})
	}
}

func (t table) writeProbes(title string, names []string) {
	t.heading(title + ": runs (per CPU minute)")
	var fired, silent []string
	for _, name := range names {
		if !slices.ContainsFunc(t.columns,
			func(m *measurement) bool { return m.runsWithProbe(name) > 0 }) {
			silent = append(silent, name)
			continue
		}
		fired = append(fired, name)
		t.row(name, func(m *measurement) (string, float64) {
			rate := m.perCPUMinute(m.runsWithProbe(name))
			return fmt.Sprintf("%.0f (%.2f)", m.runsWithProbe(name), rate), rate
		})
	}
	if len(fired) > 0 {
		t.numberRow("geometric mean", "%.3f", func(m *measurement) float64 {
			var sum float64
			for _, name := range fired {
				// Adding 0.5 keeps the logarithm finite for a count of zero.
				sum += math.Log(m.perCPUMinute(m.runsWithProbe(name) + 0.5))
			}
			return math.Exp(sum / float64(len(fired)))
		})
		fmt.Fprintf(t.w, "The mean is over these %d probes, with 0.5 added to each count. "+
			"Starts on crash states are not seen.\n", len(fired))
	}
	fmt.Fprintln(t.w, "Never fired:", strings.Join(silent, " "))
}

// writeFailures lists the markers of bugs in the valid runs, and in the runs with each problem.
func writeFailures(w io.Writer, column rune, m *measurement) {
	runs, bugs := map[string]int{}, map[string]map[string]int{}
	for _, r := range m.Runs {
		var names []string
		for _, p := range r.Problems {
			names = append(names, strings.TrimSuffix(p.Outcome+": "+p.Class+": "+p.Message, ": "))
		}
		if len(names) == 0 {
			names = []string{r.Outcome}
		}
		for _, name := range sortedSet(names) {
			if runs[name]++; bugs[name] == nil {
				bugs[name] = map[string]int{}
			}
			for _, bug := range r.Bugs {
				bugs[name][bug]++
			}
		}
	}
	fmt.Fprintf(w, "\nruns of %c by result, and how many of them triggered each bug\n", column)
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		fmt.Fprintf(w, "%4d %s", runs[name], name)
		for _, bug := range slices.Sorted(maps.Keys(bugs[name])) {
			fmt.Fprintf(w, " [%s: %d]", bug, bugs[name][bug])
		}
		fmt.Fprintln(w)
	}
}
