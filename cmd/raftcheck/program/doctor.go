package program

import (
	"log/slog"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/doctor"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

func doctorCmd() *cobra.Command {
	var (
		opts  doctor.MeasureOptions
		names []string
	)
	cmd := &cobra.Command{
		Use: "doctor", Short: "Show what this machine supports",
		Long: "Show for each runtime whether it works here, why not, and which faults it supports.\n" +
			"With --measure, try every fault on a cluster of raftcheck's own store, which takes\n" +
			"minutes.",
		Example: "  raftcheck doctor\n  raftcheck doctor --measure 20 --markdown > nemesis/TIMINGS.md",
		RunE: func(cmd *cobra.Command, _ []string) error {
			log := slog.New(slog.DiscardHandler)
			if opts.Attempts < 0 || opts.Attempts > campaign.MaxRuns {
				return exit.Usagef("--measure 20", "--measure %d: want 1 to %d", opts.Attempts,
					campaign.MaxRuns)
			}
			if err := provision.CheckOS(runtime.GOOS); err != nil {
				return err
			}
			if opts.Attempts == 0 {
				return doctor.Examine(cmd.Context(), cmd.OutOrStdout(), log)
			}
			var err error
			if opts.Faults, err = nemesis.Select(names, config.Default().Nodes); err != nil {
				return exit.Usagef("raftcheck list", "--faults: %v", err)
			}
			opts.Watch = func(limit time.Duration) (run.Watch, func()) {
				live := newLive(cmd.ErrOrStderr(), false, limit)
				return live.watch(slog.LevelError), live.stop
			}
			return doctor.Measure(cmd.Context(), envOf(cmd), opts)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&opts.Attempts, "measure", 0, "try every fault this many times")
	f.DurationVar(&opts.Budget, "budget", 4*time.Second,
		"time limit for each fault on each runtime")
	f.StringSliceVar(&opts.Runtimes, "runtime", []string{"docker", "local"}, "runtimes to measure")
	f.StringSliceVar(&names, "faults", []string{"all"}, "faults to measure, as for raftcheck test")
	f.BoolVar(&opts.Markdown, "markdown", false, "print the page nemesis/TIMINGS.md")
	return cmd
}
