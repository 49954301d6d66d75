package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

func doctorCmd() *cobra.Command {
	var (
		m        measurer
		markdown bool
		names    []string
	)
	cmd := &cobra.Command{
		Use: "doctor", Short: "Show what this machine supports",
		Long: "Show for each runtime whether it works here, why not, and which faults it supports.\n" +
			"With --measure, try every fault on a cluster of raftcheck's own store, which takes\n" +
			"minutes.",
		Example: "  raftcheck doctor\n  raftcheck doctor --measure 20 --markdown > nemesis/TIMINGS.md",
		RunE: func(cmd *cobra.Command, _ []string) error {
			log := slog.New(slog.DiscardHandler)
			if m.times < 0 || m.times > maxReplays {
				return exit.Usagef("--measure 20", "--measure %d: want 1 to %d", m.times, maxReplays)
			}
			if err := provision.CheckOS(runtime.GOOS); err != nil {
				return err
			}
			if m.times == 0 {
				return runDoctor(cmd.Context(), cmd.OutOrStdout(), log)
			}
			var err error
			if m.faults, err = nemesis.Select(names, config.Default().Nodes); err != nil {
				return exit.Usagef("raftcheck list", "--faults: %v", err)
			}
			return measure(cmd, m, markdown)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&m.times, "measure", 0, "try every fault this many times")
	f.DurationVar(&m.budget, "budget", 4*time.Second,
		"time limit for each fault on each runtime")
	f.StringSliceVar(&m.runtimes, "runtime", []string{"docker", "local"}, "runtimes to measure")
	f.StringSliceVar(&names, "faults", []string{"all"}, "faults to measure, as for raftcheck test")
	f.BoolVar(&markdown, "markdown", false, "print the page nemesis/TIMINGS.md")
	return cmd
}

// runDoctor writes to w what this machine supports on each runtime. It returns an error if no run
// is possible.
func runDoctor(ctx context.Context, w io.Writer, log *slog.Logger) error {
	fmt.Fprintln(w, "runtime docker")
	onDocker := printFindings(w, dockerFindings(ctx, log))
	fmt.Fprintln(w, "\nruntime local")
	onLocal := printFindings(w, localFindings(ctx, log))
	switch {
	case onDocker && onLocal:
		return nil
	case onDocker:
		fmt.Fprintln(w, "\nruns are possible on docker")
	case onLocal:
		fmt.Fprintln(w, "\nruns are possible on local")
	default:
		return errors.New("no run is possible here; see the lines marked no")
	}
	return nil
}

func dockerFindings(ctx context.Context, log *slog.Logger) []docker.Finding {
	e, err := docker.Connect(ctx, log)
	if err != nil {
		return []docker.Finding{{Name: "Docker engine", Detail: err.Error(), Hint: hint.Of(err)}}
	}
	defer e.Close()
	return e.Examine(ctx, func(ctx context.Context) (string, error) {
		return provision.ToolImage(ctx, e, "")
	})
}

func localFindings(ctx context.Context, log *slog.Logger) []docker.Finding {
	cfg := provision.LocalConfig(log)
	cfg.Guardian = nil
	abilities, err := local.New(cfg).Probe(ctx)
	f := docker.Finding{Name: "namespaces", OK: err == nil, Detail: "can be created, as root"}
	if os.Geteuid() != 0 {
		f.Detail = "can be created, in a user namespace"
	}
	if err != nil {
		f.Detail, f.Hint = err.Error(), hint.Of(err)
	}
	all := []docker.Finding{f}
	for _, a := range abilities {
		all = append(all, docker.OfAbility(a))
	}
	return all
}

// printFindings writes the findings to w, and reports whether runs are possible.
func printFindings(w io.Writer, findings []docker.Finding) (possible bool) {
	possible = true
	for _, f := range findings {
		verdict := "ok"
		if !f.OK {
			verdict = "no"
			if !f.Optional {
				possible = false
			}
		}
		fmt.Fprintf(w, findingLine, verdict, f.Name, f.Detail)
		if f.Hint != "" {
			fmt.Fprintf(w, "    hint: %s\n", f.Hint)
		}
	}
	if possible {
		printFaults(w, findings)
	}
	return possible
}

// findingLine has columns for the result, the subject and the reason.
const findingLine = "%-3s %-28s %s\n"

// printFaults writes to w which faults the findings allow: a line for each family, and one for each
// unsupported fault.
func printFaults(w io.Writer, findings []docker.Finding) {
	fmt.Fprintln(w, "faults")
	for all := nemesis.Faults(); len(all) > 0; {
		family, n := all[0].Family(), 0
		var missing []string // a reason for each unsupported fault
		var lines strings.Builder
		for ; n < len(all) && all[n].Family() == family; n++ {
			f := all[n]
			var lacks []string
			for _, found := range findings {
				if !found.OK && slices.Contains(nemesis.Needs(f), found.Name) {
					lacks = append(lacks, found.Name)
				}
			}
			if lacks != nil {
				why := "needs: " + strings.Join(lacks, ", ")
				missing = append(missing, why)
				fmt.Fprintf(&lines, findingLine, "no", f.Name(), why)
			}
		}
		all = all[n:]
		if len(missing) == n && len(slices.Compact(missing)) == 1 {
			fmt.Fprintf(w, findingLine, "no", family, missing[0])
			continue
		}
		if n > len(missing) {
			fmt.Fprintf(w, findingLine, "ok", family, fmt.Sprintf("%d of %d", n-len(missing), n))
		}
		fmt.Fprint(w, lines.String())
	}
}
