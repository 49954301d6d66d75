package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

// bench runs child processes and prints the resources that they used.
type bench struct {
	limit     time.Duration
	memory    int64 // in MiB
	porcupine bool
}

// run prints the results as a table: each history of the named grid or, if grid is empty, the
// default histories and the totals of all grids.
func (b *bench) run(ctx context.Context, grid string) error {
	rows, err := gridNamed(grid)
	if err != nil {
		return err
	}
	fmt.Println(machine())
	fmt.Printf("\n| %-64s | %-9s | %8s | %6s | %-9s | %8s | %6s | %9s | %9s |\n", "history", "ours",
		"ms", "MiB", "porcupine", "ms", "MiB", "time", "memory")
	fmt.Println("|---|---|--:|--:|---|--:|--:|--:|--:|")
	total, err := b.measureRows(ctx, rows, printRow)
	if err != nil || grid != "" {
		fmt.Printf("\n%v\n", total)
		return err
	}
	fmt.Println()
	b.porcupine = false
	for _, g := range []struct{ name, what string }{
		{"unique", "Unique values, 10^3 to 10^6 operations"},
		{"cas", "Refused compare-and-sets, 10^3 to 10^5 operations"},
		{"small", "Five values, 10^3 to 10^5 operations"},
	} {
		rows, err := gridNamed(g.name)
		if err != nil {
			return err
		}
		total, err := b.measureRows(ctx, rows, func(string, *measurement, *measurement) {})
		if err != nil {
			return err
		}
		fmt.Printf("- %s: %v\n", g.what, total)
	}
	return b.oursOnly(ctx)
}

// totals summarizes the results of many histories.
type totals struct {
	histories, ours, theirs int // the number of histories, and how many each checker decided
	worst                   measurement
}

func (t totals) String() string {
	s := fmt.Sprintf("%d of %d decided; the slowest took %.0f ms, the largest %.0f MiB.", t.ours,
		t.histories, ms(t.worst.Time), mib(t.worst.Memory))
	if t.theirs > 0 {
		s += fmt.Sprintf(" Porcupine decided %d.", t.theirs)
	}
	return s
}

// measureRows measures rows, and calls report with the results of each row. theirs is nil if
// porcupine was not run; it is not run once it has given up on a shorter history with otherwise
// equal parameters.
func (b *bench) measureRows(
	ctx context.Context, rows []row, report func(name string, ours, theirs *measurement),
) (totals, error) {
	t := totals{histories: len(rows)}
	gaveUp := map[simulate.Params]bool{}
	for _, r := range rows {
		ours, err := b.child(ctx, "ours", r.Params)
		if err != nil {
			return t, fmt.Errorf("%s: %w", r.name, err)
		}
		t.worst.Time = max(t.worst.Time, ours.Time)
		t.worst.Memory = max(t.worst.Memory, ours.Memory)
		if ours.decided() {
			t.ours++
		}
		kind := r.Params
		kind.Ops = 0
		var theirs *measurement
		if b.porcupine && !gaveUp[kind] {
			if theirs, err = b.child(ctx, "porcupine", r.Params); err != nil {
				return t, fmt.Errorf("%s: %w", r.name, err)
			}
			if gaveUp[kind] = !theirs.decided(); !gaveUp[kind] {
				t.theirs++
			}
		}
		report(r.name, ours, theirs)
	}
	return t, nil
}

// oursOnly measures features that porcupine does not have.
func (b *bench) oursOnly(ctx context.Context) error {
	for _, a := range []struct {
		name, what string
		simulate.Params
	}{
		{"online", "Online, 10,000,000 operations on one register",
			simulate.Params{Ops: 1e7, Clients: 20, Keys: 1, Reads: .5, Seed: 1}},
		{"file", "A file of 1,000,000 operations on 20 keys: read, indexed and judged",
			simulate.Params{Ops: 1e6, Clients: 20, Keys: 20, Reads: .5, Indeterminate: .01, Seed: 1}},
		{"minimize", "A stale read among 100,000 operations: decided, and the proof minimized",
			simulate.Params{Ops: 1e5, Clients: 20, Keys: 1, Reads: .5, Indeterminate: .01, Stale: true,
				Seed: 1}},
	} {
		m, err := b.child(ctx, a.name, a.Params)
		if err != nil {
			return err
		}
		fmt.Printf("- %s: %s, %.0f ms, %.0f MiB.\n", a.what, m.Answer, ms(m.Time), mib(m.Memory))
	}
	return nil
}

// machine returns the date, the CPUs and the versions of the measurement.
func machine() string {
	model := "an unknown processor"
	if raw, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		if _, rest, found := strings.Cut(string(raw), "model name"); found {
			line, _, _ := strings.Cut(rest, "\n")
			model = strings.Trim(line, "\t :")
		}
	}
	porcupine := "porcupine"
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, d := range info.Deps {
			if strings.HasSuffix(d.Path, "/porcupine") {
				porcupine += " " + d.Version
			}
		}
	}
	return fmt.Sprintf("%s on %d processors (%s), %s, %s.", time.Now().Format("2 January 2006"),
		runtime.NumCPU(), model, runtime.Version(), porcupine)
}

func printRow(name string, ours, theirs *measurement) {
	fmt.Printf("| %-64s | %-9s | %8.2f | %6.1f |", name, ours.Answer, ms(ours.Time), mib(ours.Memory))
	if theirs == nil {
		fmt.Printf(" %-9s | %8s | %6s | %9s | %9s |\n", "", "", "", "", "")
		return
	}
	atLeast := ""
	if !theirs.decided() {
		atLeast = "≥ "
	}
	fmt.Printf(" %-9s | %8.1f | %6.0f | %9s | %9s |\n", theirs.Answer, ms(theirs.Time),
		mib(theirs.Memory), atLeast+ratio(float64(theirs.Time), float64(ours.Time)),
		atLeast+ratio(float64(theirs.Memory), float64(max(ours.Memory, 1<<16))))
}

func ratio(a, b float64) string { return strconv.FormatFloat(a/max(b, 1), 'f', 0, 64) + " x" }

func ms(d time.Duration) float64 { return float64(d) / 1e6 }

func mib(n int64) float64 { return float64(n) / (1 << 20) }

// child runs a measurement in a process of its own. Only porcupine has limits.
func (b *bench) child(ctx context.Context, name string, p simulate.Params) (*measurement, error) {
	raw, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, "-child", name, "-params", string(raw))
	if name == "porcupine" {
		cmd.Args = append(cmd.Args, "-limit", b.limit.String(),
			"-memory", strconv.FormatInt(b.memory, 10))
	}
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var m measurement
	return &m, json.Unmarshal(out, &m)
}
