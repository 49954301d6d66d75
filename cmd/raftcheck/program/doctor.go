package program

import (
	"cmp"
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/command/doctor"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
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
			"With --system, start one small cluster of that system. Show each request, its response\n" +
			"and how raftcheck interpreted the response. Then list the workloads, faults and promises\n" +
			"that apply to the system. Kill and isolate the leader once, unless the cluster was\n" +
			"already running. Compare the file with what the nodes do, and print the corrected file.\n" +
			"Estimate the runs per hour of a night on this machine. The exit code reflects the\n" +
			"verdict of this short run, and is 2 if the setup has a problem.",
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
	searchCfg := explore.Defaults(opts.cfg)
	opts.cfg.Nodes = 3 // unless a Compose file sets the number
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
	return probeSystem(cmd, q, opts.cfg, searchCfg, summaryOf(c, system))
}

// probeSystem makes the short run of [trySystem], and prints the results. userCfg holds the user's
// settings, and searchCfg the settings of a nightly search, whose speed is estimated.
func probeSystem(
	cmd *cobra.Command, q run.Request, userCfg, searchCfg config.Config, summary *systemSummary,
) error {
	opts := doctor.Options{Config: userCfg,
		Watch: func(limit time.Duration) (run.Watch, func()) {
			display := newRunDisplay(cmd.ErrOrStderr(), false, limit)
			return display.watch(slog.LevelWarn), display.stop
		}}
	if !cmd.Flags().Changed("boot-limit") {
		opts.StallTimeout = idleBootTimeout
	}
	out := cmd.OutOrStdout()
	probe := doctor.CheckSystem(cmd.Context(), envOf(cmd), q, opts)
	if probe.Report == nil {
		return explainFailure(cmd, probe)
	}
	probe.WriteRequests(out)
	fmt.Fprintln(out)
	summary.detailsCommand = "raftcheck list --system " + shell.Quote(userCfg.System)
	if err := summary.writeText(out); err != nil {
		return err
	}
	probe.WritePromises(out)
	if q.Rights().CreatesNodes {
		writeEstimate(cmd, probe, searchCfg)
	}
	hasProblems, err := writeFindings(cmd, probe)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "\nthe short run was %s: raftcheck show %s\n", render.VerdictLabel(probe.Verdict),
		shell.Quote(probe.Dir))
	switch {
	case probe.Outcome() != failure.Valid:
		fmt.Fprintf(out, "  %.400s\n", render.Printable(cmp.Or(probe.Report.Headline, probe.Report.Why)))
	case hasProblems:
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
	return exitErrorFor(probe.Result)
}

// explainFailure prints why the short run has no report, followed by its observations of the nodes.
func explainFailure(cmd *cobra.Command, probe *doctor.SystemCheck) error {
	code := printError(exitErrorFor(probe.Result), cmd.ErrOrStderr())
	out := cmd.OutOrStdout()
	fmt.Fprintln(out)
	probe.WriteRequests(out)
	_, err := writeFindings(cmd, probe)
	return exit.With(code, err)
}

// writeFindings prints what doctor has found out about the cluster, and corrects the system file.
func writeFindings(cmd *cobra.Command, probe *doctor.SystemCheck) (hasProblems bool, err error) {
	out := cmd.OutOrStdout()
	probe.WriteNodes(out)
	probe.WriteAdvice(out)
	hasProblems = probe.WriteDiagnosis(out)
	save, _ := cmd.Flags().GetBool("write") // the flag exists
	return hasProblems, probe.WriteCorrections(out, save)
}

// writeEstimate prints how many runs per hour a nightly search makes, if the short run was valid.
func writeEstimate(cmd *cobra.Command, probe *doctor.SystemCheck, searchCfg config.Config) {
	if probe.Outcome() != failure.Valid {
		return
	}
	space, err := explore.SpaceOf(envOf(cmd).Catalog, searchCfg, func(string) bool { return false })
	if err != nil {
		fmt.Fprintln(cmd.OutOrStdout(), "\na night cannot search this system:",
			render.Printable(err.Error()))
		return
	}
	probe.WriteEstimate(cmd.OutOrStdout(), space)
}
