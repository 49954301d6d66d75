package program

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/command/doctor"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func doctorCmd() *cobra.Command {
	testOpts := testOptions{mayAttach: true}
	testFlags := testOpts.flags()
	cmd := &cobra.Command{
		Use: "doctor", Short: "Check this machine, or try a system file on a small cluster",
		Long: "Show whether each runtime works on this machine, and which faults it supports. If a\n" +
			"runtime does not work, show the reason.\n\n" +
			"With --system, start a small cluster of that system, and try its requests. Kill and\n" +
			"isolate the leader once, unless the cluster was already running. Compare the file with\n" +
			"what the nodes do. Print what works, the corrections of the file, and what you must\n" +
			"decide. A page has all responses and tables. The exit code reflects the verdict of this\n" +
			"short run. It is 1 if a request or a fault has broken the cluster, and 2 if the setup\n" +
			"has a problem.\n\n" +
			"If raftcheck starts the nodes, also make one run twice on the runtime sim, and say\n" +
			"whether the store can be simulated. With --runtime sim, do only that.",
		Example: "  raftcheck doctor\n  raftcheck doctor --system store.yaml --write",
		RunE: func(cmd *cobra.Command, _ []string) error {
			createsNodes := catalog.RightsOf(testOpts.cfg.System).CreatesNodes
			if err := provision.CheckOS(runtime.GOOS); err != nil && createsNodes {
				return err
			}
			if cmd.Flags().Changed("system") {
				return trySystem(cmd, &testOpts, testFlags)
			}
			if cmd.Flags().Changed("write") {
				return exit.Usagef("raftcheck doctor --system FILE --write", "--write needs --system")
			}
			return doctor.Examine(cmd.Context(), cmd.OutOrStdout(), slog.New(slog.DiscardHandler))
		},
	}
	f := cmd.Flags()
	f.Bool("write", false, "save the corrections in the system file")
	for _, name := range []string{"system", "system-option", "binary", "image", "dockerfile",
		"runtime", "workload", "runs-dir", "boot-limit"} {
		f.AddFlag(testFlags.Lookup(name))
	}
	describeDefault(f, "none; doctor then checks this machine", "system")
	describeDefault(f, fmt.Sprintf("%v, or %v if the nodes are idle", testOpts.cfg.BootLimit,
		idleBootTimeout), "boot-limit")
	mainFlags(cmd, "system write image binary")
	return cmd
}

// idleBootTimeout is how long `raftcheck doctor --system` waits for idle nodes to serve. A wrong
// port would otherwise take the whole boot limit.
const idleBootTimeout = 20 * time.Second

// trySystem is `raftcheck doctor --system`. flags are the flags of `raftcheck test` that set opts.
func trySystem(cmd *cobra.Command, opts *testOptions, flags *pflag.FlagSet) error {
	c, system, err := openSystem(envOf(cmd).Catalog, opts.cfg)
	if err != nil {
		return err
	}
	searchCfg, usualFaults := explore.Defaults(opts.cfg), opts.cfg.Faults
	opts.cfg.Nodes = 3 // unless a Compose file sets the number
	if most := capability.Of(system).MaxNodes; most > 0 {
		opts.cfg.Nodes = min(opts.cfg.Nodes, most)
	}
	flagValues := map[string]string{
		"faults": "none", "time-limit": doctor.FaultFreeTime.String(), // doctor adds its own plan
		"runs-dir": filepath.Join(opts.cfg.Store, "doctor"), // so that its run is not the latest
	}
	if attachedCluster := attachspec.Of(system); attachedCluster != nil {
		if err := doctor.CheckCommands(cmd.Context(), attachedCluster); err != nil {
			return err
		}
		if !flags.Changed("boot-limit") {
			flagValues["boot-limit"] = idleBootTimeout.String()
		}
	}
	for name, value := range flagValues {
		if err := flags.Set(name, value); err != nil {
			return err
		}
	}
	q, err := opts.request(cmd, flags)
	if err != nil {
		return err
	}
	simulate := func() error {
		fmt.Fprintln(cmd.ErrOrStderr(), "making one run twice in a simulation")
		cfg := opts.cfg
		cfg.Faults, cfg.Store = usualFaults, filepath.Join(cfg.Store, rights.Simulated)
		return doctor.CheckSimulation(cmd.Context(), cmd.OutOrStdout(), envOf(cmd), cfg)
	}
	if !q.Rights().RealTime {
		return simulate()
	}
	err = probeSystem(cmd, q, opts.cfg, searchCfg, summaryOf(c, system))
	if code, _ := exit.CodeOf(err); code == exit.Valid && q.Rights().CreatesNodes && !q.InMemory() {
		// The setup is right even if the store cannot be simulated.
		if err := simulate(); cmd.Context().Err() != nil {
			return err
		}
	}
	return err
}

// probeSystem makes the short run of [trySystem], and prints the results. userCfg holds the user's
// settings, and searchCfg the settings of a nightly search, whose speed is estimated.
func probeSystem(
	cmd *cobra.Command, q run.Request, userCfg, searchCfg config.Config, summary *systemSummary,
) error {
	opts := doctor.Options{Config: userCfg,
		Watch: func(limit time.Duration) (run.Watch, func()) {
			display := newRunDisplay(cmd.ErrOrStderr(), false, limit)
			return display.watch(), display.stop
		}}
	if !cmd.Flags().Changed("boot-limit") {
		opts.StallTimeout = idleBootTimeout
	}
	probe := doctor.CheckSystem(cmd.Context(), envOf(cmd), q, opts)
	runErr := exitErrorFor(probe.Result)
	if probe.Report == nil && probe.Failure != nil { // the reason comes before the observations
		runErr = exit.With(printError(runErr, cmd.ErrOrStderr()), nil)
	}
	var about strings.Builder
	summary.detailsCommand = "raftcheck list --system " + shell.Quote(userCfg.System)
	if err := summary.writeText(&about); err != nil {
		return err
	}
	probe.WritePromises(&about)
	if q.Rights().CreatesNodes && probe.Outcome() == failure.Valid {
		writeEstimate(&about, cmd, probe, searchCfg)
	}
	out := cmd.OutOrStdout()
	save, _ := cmd.Flags().GetBool("write") // the flag exists
	fmt.Fprintln(out)
	if err := probe.Conclude(out, doctor.Conclusion{Save: save, About: about.String(),
		Page: filepath.Join(userCfg.Store, "doctor.html")}); err != nil {
		return err
	}
	if probe.Report != nil {
		fmt.Fprintf(out, "the short run was %s: raftcheck show %s\n",
			render.VerdictLabel(probe.Checked.Verdict), shell.Quote(probe.Dir))
	}
	if probe.Report != nil && probe.Outcome() != failure.Valid {
		fmt.Fprintf(out, "  %.400s\n", render.Printable(cmp.Or(probe.Report.Headline, probe.Report.Why)))
	}
	switch hasRun := probe.Report != nil || probe.Failure != nil; {
	case probe.HasFindings() && !probe.Interrupted:
		fmt.Fprintln(out, "the store has failed; see the findings above")
		return exit.With(exit.Invalid, nil)
	case hasRun && probe.Outcome() != failure.Valid:
	case probe.HasProblems() || !hasRun:
		fmt.Fprintln(out, "solve the problems of the setup, and run doctor again")
		return exit.With(exit.Unknown, nil)
	default:
		next := settings.OnlySystem(userCfg)
		next.SystemOptions, next.Nodes = q.Config.SystemOptions, q.Config.Nodes // without secrets
		fileSetsNodes := q.Capabilities.Kinds != nil || deploy.Of(q.System) != nil ||
			!q.Rights().CreatesNodes
		if fileSetsNodes {
			next.Nodes = config.Default().Nodes
		}
		if !q.Rights().CreatesNodes {
			fmt.Fprintln(out, "doctor injected no fault; to test with the faults above: raftcheck test",
				settings.Arguments(next))
			break
		}
		fmt.Fprintf(out, "next, test the store: raftcheck test %s\nfinally, check that this setup would "+
			"detect a bug: raftcheck controls %[1]s\n", settings.Arguments(next))
	}
	return runErr
}

// writeEstimate writes how many runs per hour a nightly search makes.
func writeEstimate(
	w io.Writer, cmd *cobra.Command, probe *doctor.SystemCheck, searchCfg config.Config,
) {
	space, err := explore.SpaceOf(envOf(cmd).Catalog, searchCfg, func(string) bool { return false })
	if err != nil {
		fmt.Fprintln(cmd.OutOrStdout(), "a night cannot search this system:",
			render.Printable(err.Error()))
		return
	}
	probe.WriteEstimate(w, space)
}
