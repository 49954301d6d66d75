// Command raftcheck injects faults into a cluster of Raft nodes and checks, with proof, whether it
// kept its promises.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/provision"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	raftnode "github.com/raftcheck/raftcheck/cmd/raftnode/program"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/suggest"
)

// The exit codes.
const (
	exitValid       = 0
	exitInvalid     = 1
	exitUnknown     = 2
	exitInterrupted = 130
	exitUsage       = 254
	exitFailure     = 255
)

const exitCodes = `Exit codes:
  0    valid: every promise was tested and kept
  1    invalid: a promise was broken, and there is proof
  2    unknown: it could not be decided, or the run did not test everything it should
  130  interrupted
  254  invalid arguments
  255  raftcheck's own failure; it says nothing about the system`

// exit is an error with an exit code other than that of a failure of raftcheck itself. If err is
// nil, nothing is printed.
type exit struct {
	code int
	err  error
}

func (e exit) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e exit) Unwrap() error { return e.err }

// usage returns an error about the arguments, with advice on how to correct them.
func usage(advice, format string, args ...any) error {
	return exit{exitUsage, hint.Add(fmt.Errorf(format, args...), advice)}
}

// ended returns the error with which a run ends the program.
func ended(r run.Result) error {
	if r.Interrupted && r.Report != nil { // the report says what went wrong
		return exit{exitInterrupted, nil}
	}
	return exit{exitOf(r.Outcome()), r.Failure}
}

// exitOf returns the exit code for the outcome of a run, or for the worst of several.
func exitOf(o report.Outcome) int {
	switch o {
	case report.RunValid, report.RunKnown:
		return exitValid
	case report.RunInvalid:
		return exitInvalid
	case report.RunUnknown:
		return exitUnknown
	case report.NotRun:
		return exitInterrupted
	}
	return exitFailure
}

func main() {
	if filepath.Base(os.Args[0]) == provision.NodeName { // in node images made from raftcheck
		os.Exit(raftnode.Main(os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(program(untilSignal(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// duplicateSignalWindow is the time in which two signals count as one.
const duplicateSignalWindow = time.Second

// untilSignal returns a context that ends when the process is asked to stop.
func untilSignal() context.Context {
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // under nohup a run continues when its terminal closes
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	// The first signal asks for an orderly end. Soon after it signals have their default effect, so
	// that a second one kills the program; the guardian then cleans up. Some programs, such as
	// timeout, send their signal twice at once.
	context.AfterFunc(ctx, func() { time.AfterFunc(duplicateSignalWindow, stop) })
	return ctx
}

// program runs raftcheck and returns its exit code. The end of ctx interrupts it.
func program(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root, parsed := newRoot(), false
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.PersistentPreRun = func(*cobra.Command, []string) { parsed = true }
	err := root.ExecuteContext(ctx)
	if _, coded := errors.AsType[exit](err); err != nil && !coded {
		if !parsed {
			err = exit{exitUsage, hint.Add(err, "raftcheck --help")}
		} else if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = exit{exitInterrupted, nil}
		}
	}
	return printError(err, stderr)
}

// printError prints an error with its hint and returns its exit code.
func printError(err error, stderr io.Writer) int {
	if err == nil {
		return exitValid
	}
	code, why := codeOf(err)
	if why == nil {
		return code
	}
	fmt.Fprintf(stderr, "raftcheck: %s\n", sanitizeForTerminal(why.Error()))
	advice := hint.Of(why)
	if advice == "" && campaign.DiskFull(why) {
		advice = "free some space; old runs can simply be deleted"
	}
	if advice != "" {
		fmt.Fprintf(stderr, "hint: %s\n", advice)
	}
	return code
}

// codeOf returns the exit code for an error, and the error to print, if any.
func codeOf(err error) (code int, why error) {
	e, ok := errors.AsType[exit](err)
	switch {
	case !ok:
		return exitFailure, err
	case e.code == exitUsage && campaign.DiskFull(e.err): // no argument is to blame
		return exitFailure, e.err
	}
	return e.code, e.err
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "raftcheck",
		Short: "Inject faults into a Raft cluster and prove whether it kept its promises",
		Long: "raftcheck starts real nodes, lets clients work while it partitions, pauses and kills\n" +
			"the nodes, and checks what the clients observed with a linearizability checker.\n\n" +
			exitCodes,
		Example:       "  raftcheck test\n  raftcheck check latest",
		Version:       version(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          noSuchCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate(buildDetails())
	root.SuggestionsMinimumDistance = 2
	root.AddCommand(testCmd(), exploreCmd(), suiteCmd(), compareCmd(), checkCmd(), convertCmd(),
		showCmd(), replayCmd(), bisectCmd(), shrinkCmd(), bundleCmd(), manCmd(), serveCmd(), mutantsCmd(),
		listCmd(), doctorCmd(), cleanupCmd())
	root.AddCommand(hiddenCmds()...)
	for _, c := range root.Commands() {
		if c.Args == nil {
			c.Args = noArgs
		}
	}
	root.SetGlobalNormalizationFunc(settings.Renamed)
	root.SetFlagErrorFunc(suggestFlag)
	addCompletions(root)
	return root
}

// suggestFlag adds to the error for an unknown flag the one that was probably meant.
func suggestFlag(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	return usage(cmd.CommandPath()+" --help", "%w%s", err,
		suggest.Name("--"+unknown.GetSpecifiedName(), names))
}

// noSuchCommand returns an error that suggests similar commands.
func noSuchCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	advice := "raftcheck --help lists the commands"
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		advice = "did you mean " + strings.Join(near, " or ") + "?"
	}
	return usage(advice, "unknown command %q", args[0])
}

// storeFlag adds the flag --store, which sets dir.
func storeFlag(f *pflag.FlagSet, dir *string) {
	f.StringVar(dir, "store", config.Default().Store, "directory of all runs")
}

// fakeFlag adds the hidden flag --fake, see [config.Config].
func fakeFlag(f *pflag.FlagSet, mistakes *string) {
	f.StringVar(mistakes, "fake", "", "bugs to plant in the store of the fake runtime")
	_ = f.MarkHidden("fake") // the flag exists
}

// wantArgs requires n arguments. The error message is wants, with example as a hint.
func wantArgs(n int, example, wants string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != n {
			return usage(example, "%s", wants)
		}
		return nil
	}
}

func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(cmd.CommandPath()+" --help", "%s takes no argument, but got %q", cmd.Name(), args[0])
	}
	return nil
}
