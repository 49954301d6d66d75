package program

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// testOptions are the options of `raftcheck test`.
type testOptions struct {
	cfg                   config.Config
	configFile, knownFile string
	json, quiet, verbose  bool
	failFast              bool
	digests               []string
	positions             settings.Positions // set by [testOptions.request]
	mayAttach             bool               // the command works on a running cluster
}

// flags returns the flags of `raftcheck test`.
func (o *testOptions) flags() *pflag.FlagSet {
	o.cfg = config.Default()
	o.cfg.Faults = []string{run.DefaultFaults}
	f := pflag.NewFlagSet("test", pflag.ContinueOnError)
	f.AddFlagSet(settings.Flags(&o.cfg))
	describeDefault(f, fmt.Sprint(o.cfg.Nodes, ", or what the system file says"), "nodes")
	f.StringVar(&o.configFile, "config", "", "a settings file (YAML); flags take precedence")
	f.StringVar(&o.knownFile, "known", "", knownUsage)
	f.BoolVar(&o.failFast, "fail-fast", false, "end the run at the first anomaly (registers only)")
	f.StringSliceVar(&o.digests, run.DigestFlag, nil,
		"run only if the build's digest (shown in reports) has this prefix")
	f.BoolVar(&o.json, "json", false, "print the report as JSON, on stdout")
	f.BoolVar(&o.quiet, "quiet", false, "print nothing but the report")
	f.BoolVarP(&o.verbose, "verbose", "v", false,
		"print the whole report, and a detailed log on stderr")
	fakeFlag(f, &o.cfg.Fake)
	return f
}

// request returns the requested run once flags have been parsed. Every error is a usage error.
func (o *testOptions) request(cmd *cobra.Command, flags *pflag.FlagSet) (q run.Request, err error) {
	// system and options hold only what the user has given, in flags or in a settings file. A run may
	// attach to a running cluster only with these values, never with those of a saved run.
	system, options := "", maps.Clone(o.cfg.SystemOptions)
	if flags.Changed("system") {
		system = o.cfg.System
	}
	positions, err := readSettings(&o.cfg, o.configFile, flags)
	if err != nil {
		return q, err
	}
	o.positions = positions
	if o.cfg.Plan != "" && flags.Changed("faults") {
		return q, exit.Usagef("use only one of them", "--plan and --faults contradict each other")
	}
	_, inFile := positions["faults"]
	namesFaults := inFile || flags.Changed("faults")
	if !namesFaults && (o.cfg.Runtime == "fake" || o.cfg.Plan != "") {
		o.cfg.Faults = config.Default().Faults // the fake runtime has no others; a plan ignores them
	}
	c := envOf(cmd).Catalog
	if positions != nil { // a settings file, and not the config.json of a saved run
		system, options = o.cfg.System, o.cfg.SystemOptions
	}
	if o.mayAttach {
		c = c.WithNamed(system, options)
	}
	spec, err := run.Resolve(c, o.cfg)
	if err == nil && flags.Changed("nodes") {
		err = spec.CheckNodeCount(o.cfg.Nodes)
	}
	if err != nil {
		return q, exit.With(exit.Usage, positions.Locate(err))
	}
	if n := spec.Config.Nodes; n != o.cfg.Nodes && flags.Changed("nodes") {
		if err := spec.CheckVoters(o.cfg.Nodes); err != nil {
			return q, exit.With(exit.Usage, positions.Locate(err))
		}
		return q, exit.Usagef("omit --nodes, or change compose.nodes in the system file",
			"--nodes %d: the Compose file of %s has %d nodes", o.cfg.Nodes, spec.System.Name(), n)
	}
	if o.failFast && !run.CanFailFast(spec.Workload) {
		return q, exit.Usagef("omit --fail-fast",
			"--fail-fast: the workload %s can only be checked after the run", spec.Workload.Name())
	}
	q = envOf(cmd).RequestFor(spec)
	q.MayMaintain = true // the user has named the faults or the plan
	q.Digests = o.digests
	q.FailFast = o.failFast
	return q, nil
}

// readSettings merges the settings file, if there is one, with the flags. It chooses a random seed
// if none is set.
func readSettings(
	cfg *config.Config, file string, flags *pflag.FlagSet,
) (positions settings.Positions, err error) {
	positions, err = settings.Read(file, flags)
	if err == nil {
		settings.Derive(cfg, flags)
		err = positions.Locate(cfg.Validate())
	}
	if err != nil {
		advice := "raftcheck help settings"
		if file != "" {
			advice = "raftcheck init --settings prints a valid file"
		}
		return nil, exit.Usagef(advice, "%w", err)
	}
	if !flags.Changed("seed") {
		cfg.Seed, cfg.SeedDrawn = newSeed(), true
	}
	return positions, nil
}

func testCmd() *cobra.Command {
	opts := testOptions{mayAttach: true}
	cmd := &cobra.Command{
		Use:   "test",
		Short: "Make one run: start a cluster, inject faults, check the history",
		Long: "Make one run: start a cluster, let clients work while faults are injected, heal all\n" +
			"faults, and check what the clients observed. Without --workload, each workload that the\n" +
			"system declares and mixed leaves out gets another run, and the worst verdict counts.\n\n" +
			exit.Help,
		Example: "  raftcheck test\n" +
			"  raftcheck test --system store.yaml --faults partition,kill --time-limit 1m --seed 7\n" +
			"  raftcheck test --image registry.example/store:nightly --json > report.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			requests, err := opts.requests(cmd)
			if err != nil {
				return err
			}
			return runTests(cmd, requests, opts)
		},
	}
	cmd.Flags().AddFlagSet(opts.flags())
	cmd.Flags().StringVar(&opts.cfg.SuiteSystem, "suite-system", "", "its name in known issues")
	cmd.Flags().StringVar(&opts.cfg.SuiteWorkload, "suite-workload", "", "its name in known issues")
	hideFlags(cmd.Flags(), "suite-system", "suite-workload")
	mainFlags(cmd, "system image binary time-limit faults")
	return cmd
}

// newSeed returns a random seed that is short enough to type. It uses crypto/rand, which tests can
// make deterministic.
func newSeed() uint64 {
	var b [4]byte
	_, _ = rand.Read(b[:]) // it never fails
	return uint64(binary.BigEndian.Uint32(b[:]))
}

// runTest makes one run of `raftcheck test`, and prints its report unless JSON is asked for.
func runTest(
	cmd *cobra.Command, q run.Request, opts testOptions, issues knownissue.Issues,
) testRun {
	q.Known = issues
	display := newRunDisplay(cmd.ErrOrStderr(), opts.quiet, q.Config.TimeLimit)
	q.Watch, q.LogLevel = display.watch(), slog.LevelWarn
	if opts.quiet {
		q.LogLevel = slog.LevelError
	} else if opts.verbose {
		q.LogLevel = slog.LevelDebug
	}
	do := run.Do
	if q.HasExternalFaults() {
		do = run.Attendant{Commands: cmd.InOrStdin(), Responses: cmd.ErrOrStderr()}.Do
	}
	res := do(cmd.Context(), q)
	display.stop()
	r := testRun{Result: res, workload: q.Workload.Name()}
	r.code, r.err = exit.CodeOf(reportTest(cmd, res, q.Config, opts, issues))
	return r
}

// reportTest prints the result of a run, and returns the error that gives its exit code.
func reportTest(
	cmd *cobra.Command, res run.Result, cfg config.Config, opts testOptions, issues knownissue.Issues,
) error {
	if res.Report == nil || opts.json { // otherwise the text report includes this notice
		res.PrintUnhealed(cmd.ErrOrStderr())
	}
	if _, isMismatch := errors.AsType[*run.BuildMismatchError](res.Failure); isMismatch {
		return exit.With(exit.Usage, res.Failure)
	}
	if res.Outcome() == failure.Failed {
		resultfiles.RetractLatest(cfg.Store, res.Dir)
	}
	if res.Report != nil && !opts.json {
		textOpts := runreport.Options{Brief: !opts.verbose, Timeline: true,
			Details: "raftcheck show " + shell.Quote(res.Dir)}
		if err := show(cmd.OutOrStdout(), res.Report, false, textOpts); err != nil {
			return err
		}
	}
	for _, line := range res.Coverage.Lines(res.Dir) {
		fmt.Fprintf(cmd.ErrOrStderr(), "coverage: %s\n", terminal.Sanitize(line))
	}
	return exitErrorWithKnown(cmd, res, issues)
}

// readKnown reads the file of known issues, if path names one. The error carries the exit code.
func readKnown(path string) (knownissue.Issues, error) {
	issues, err := knownissue.Read(path, time.Now())
	if err != nil {
		return nil, exit.Usagef("docs/reference/CI.md describes such a file", "%w", err)
	}
	return issues, nil
}

// exitErrorWithKnown is [exitErrorFor]. For an invalid run, it first prints the issues that matched
// or have expired, and then why the run still does not pass.
func exitErrorWithKnown(cmd *cobra.Command, res run.Result, issues knownissue.Issues) error {
	if len(issues) == 0 || res.Checked.Verdict != check.Invalid || res.Interrupted ||
		res.Failure != nil {
		return exitErrorFor(res)
	}
	outcome := res.Outcome()
	for _, issue := range res.Checked.Known {
		fmt.Fprintf(cmd.ErrOrStderr(), "known issue: %s\n", terminal.Sanitize(issue.Name))
	}
	for _, issue := range issues.Tally() {
		if !issue.Ended.IsZero() {
			fmt.Fprintf(cmd.ErrOrStderr(), "expired known issue: %s\n", terminal.Sanitize(issue.Name))
		}
	}
	if outcome == failure.Invalid {
		fmt.Fprintf(cmd.ErrOrStderr(), "not known: %s\n", terminal.Sanitize(res.Report.Headline))
		for _, p := range res.Checked.Problems {
			if p.Known == "" && p.Fields != "" {
				fmt.Fprintf(cmd.ErrOrStderr(), "not known: %s\n",
					terminal.Sanitize(p.Failure().String()+", with the fields ["+string(p.Fields)+"]"))
			}
		}
	}
	for _, row := range res.Report.Properties {
		reason := terminal.SanitizedFirstLine(row.Checker + ": " + row.Reason)
		switch {
		case outcome == failure.Known && row.Validity == check.Unknown:
			fmt.Fprintf(cmd.ErrOrStderr(), "not checked, because of the known issue: %s\n", reason)
		case outcome == failure.Unknown && row.Validity == check.Unknown:
			fmt.Fprintf(cmd.ErrOrStderr(), "undecided: %s\n", reason)
		case outcome == failure.Unknown && row.Unexamined != "":
			fmt.Fprintf(cmd.ErrOrStderr(), "undecided: %s\n",
				terminal.Sanitize(row.Checker+" did not examine "+row.Unexamined))
		}
	}
	return exitErrorFor(res)
}
