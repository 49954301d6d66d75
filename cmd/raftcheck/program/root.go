package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/provision"
)

// exitErrorFor returns the error that gives the program the exit code for the result of a run.
func exitErrorFor(r run.Result) error {
	if r.Interrupted && r.Report != nil { // the report says what went wrong
		return exit.With(exit.Interrupted, nil)
	}
	if code, _ := exit.CodeOf(r.Failure); code == exit.Usage { // the boot has shown a wrong setting
		return exit.With(code, r.Failure)
	}
	return exit.With(exit.CodeFor(r.Outcome()), r.Failure)
}

// duplicateSignalWindow is the time in which two signals count as one.
const duplicateSignalWindow = time.Second

// untilSignal returns a context that ends when the process is asked to stop.
func untilSignal() context.Context {
	ctx, stop := signal.NotifyContext(context.Background(), process.StopSignals()...)
	// The first signal asks for an orderly end. Shortly afterwards signals regain their default
	// effect, so that a second signal kills the program; the reaper process then cleans up. The delay
	// is for programs such as timeout, which send their signal twice at once. A running cluster has
	// no reaper, so the code that heals it calls [process.SurviveSignals].
	context.AfterFunc(ctx, func() { time.AfterFunc(duplicateSignalWindow, stop) })
	return ctx
}

// envKey is the key under which the context of a command has its [run.Env], without the streams.
type envKey struct{}

// envOf returns the catalog, the machine and the streams of a command.
func envOf(cmd *cobra.Command) run.Env {
	env, _ := cmd.Context().Value(envKey{}).(run.Env) // the zero value is ready for use
	env.Stdin, env.Stdout, env.Stderr = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	var err error
	if env.NewContainers, err = cmd.Flags().GetBool(newContainersFlag); err != nil {
		env.Machine = nil // the command does not make many runs
	}
	return env
}

const newContainersFlag = "new-containers"

// withContainerReuse makes a command keep its containers for later runs, unless a flag says
// otherwise.
func withContainerReuse(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool(newContainersFlag, false, "give each run new containers, which is slower")
	return cmd
}

// execute runs the command that args name, and returns its exit code. The end of ctx interrupts it.
func (w With) execute(
	ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer,
) int {
	stdout, stderr = secret.Stream{To: stdout}, secret.Stream{To: stderr}
	c, err := w.catalog()
	if err != nil {
		return printError(fmt.Errorf("this program has an invalid extension of raftcheck: %w",
			err), stderr)
	}
	note := func(text string) { terminal.PrintNotes(stderr, []string{terminal.Sanitize(text)}) }
	machine := provision.NewMachine(note)
	defer func() {
		if err := machine.Close(ctx); err != nil {
			note(err.Error() + `; run "raftcheck cleanup" to remove the rest`)
		}
	}()
	ctx = context.WithValue(ctx, envKey{}, run.Env{Catalog: c, Machine: machine, Simulate: w.simulate})
	root, argsParsed := newRoot(), false
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	stopProgress := func() {}
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		argsParsed = true
		if !cmd.Hidden { // helper processes set their own timers
			process.RelaxAllTimers()
			progress := terminal.NewProgress(stdout, stderr)
			stderr = progress.Guard(stderr)
			root.SetOut(progress.Guard(stdout))
			root.SetErr(stderr)
			withProgress, stop := progress.Start(ctx)
			cmd.SetContext(withProgress)
			stopProgress = stop
		}
	}
	err = root.ExecuteContext(ctx)
	stopProgress()
	if _, hasExitCode := errors.AsType[exit.Error](err); err != nil && !hasExitCode {
		if !argsParsed {
			err = exit.With(exit.Usage, exit.WithHint(err, "raftcheck --help"))
		} else if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = exit.With(exit.Interrupted, nil)
		}
	}
	return printError(err, stderr)
}

// printError prints an error with its hint and returns its exit code.
func printError(err error, stderr io.Writer) int {
	if err == nil {
		return exit.Valid
	}
	code, why := exit.CodeOf(err)
	if why == nil {
		return code
	}
	fmt.Fprintf(stderr, "raftcheck: %s\n", terminal.Sanitize(why.Error()))
	advice := exit.HintOf(why)
	if advice == "" && campaign.DiskFull(why) {
		advice = "free some space; old runs can simply be deleted"
	}
	if advice != "" {
		fmt.Fprintf(stderr, "hint: %s\n", advice)
	}
	return code
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "raftcheck",
		Short: "Inject faults into a Raft cluster and prove whether it kept its promises",
		Long: "raftcheck starts real nodes, lets clients work while it partitions, pauses and kills\n" +
			"the nodes, and checks what the clients observed with a linearizability checker.\n\n" +
			exit.Help,
		Example: `  raftcheck test                                # try it on the built-in store
  ` + initSystemExample + `
  raftcheck doctor --system store.yaml          # check that raftcheck can drive your store
  raftcheck suite nightly.yaml                  # every night: search for bugs, and track them
  raftcheck compare bin/old bin/new --search    # before a release: is the new build worse?
  raftcheck replay latest                       # after a failure: reproduce it`,
		Version:       version.String(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          noSuchCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate(version.Details())
	root.SuggestionsMinimumDistance = 2
	root.AddCommand(initCmd(), testCmd(), checkCmd(), convertCmd(), showCmd(), bundleCmd(), manCmd(),
		serveCmd(), listCmd(), doctorCmd(), cleanupCmd(), schemaCmd(), settingsTopic())
	for _, c := range []*cobra.Command{exploreCmd(), suiteCmd(), compareCmd(), replayCmd(),
		bisectCmd(), shrinkCmd(), controlsCmd()} {
		root.AddCommand(withContainerReuse(c))
	}
	root.AddCommand(hiddenCmds()...)
	for _, c := range root.Commands() {
		if c.Args == nil {
			c.Args = noArgs
		}
	}
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { fmt.Fprint(c.OutOrStdout(), helpText(c)) })
	root.SetFlagErrorFunc(suggestFlag)
	addCompletions(root)
	return root
}

// suggestFlag adds the most similar flag to the error for an unknown flag.
func suggestFlag(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, "--"+f.Name)
		}
	})
	return exit.Usagef(cmd.CommandPath()+" --help", "%w%s", err,
		phrase.Suggest("--"+unknown.GetSpecifiedName(), names))
}

// noSuchCommand returns an error that suggests similar commands.
func noSuchCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	advice := "raftcheck --help lists the commands"
	if suggestions := cmd.SuggestionsFor(args[0]); len(suggestions) > 0 {
		advice = "did you mean " + strings.Join(suggestions, " or ") + "?"
	}
	if cmd.Flags().Lookup(args[0]) != nil {
		advice = "did you mean --" + args[0] + "?"
	}
	return exit.Usagef(advice, "unknown command %q", args[0])
}

// runsDirFlag adds the flag --runs-dir, which sets dir.
func runsDirFlag(f *pflag.FlagSet, dir *string) {
	f.StringVar(dir, "runs-dir", config.Default().Store, "directory in which runs are saved")
}

// fakeFlag adds the hidden flag --fake, which enables bugs in the store of the fake runtime.
func fakeFlag(f *pflag.FlagSet, bugs *string) {
	f.StringVar(bugs, "fake", "", "bugs to enable in the store of the fake runtime")
	hideFlags(f, "fake")
}

// wantArgs requires n arguments. Otherwise it fails with message, with example as a hint.
func wantArgs(n int, example, message string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != n {
			return exit.Usagef(example, "%s", message)
		}
		return nil
	}
}

func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return exit.Usagef(cmd.CommandPath()+" --help", "%s takes no argument, but got %q",
			cmd.Name(), args[0])
	}
	return nil
}
