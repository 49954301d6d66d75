// Command dev tests and measures raftcheck itself, in a checkout. See README.md.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/program"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/provision"
)

func main() {
	// A run starts this executable again as its agents, its client driver and its nodes. So all
	// arguments that do not begin with a command of dev are raftcheck's.
	args := os.Args[1:]
	if len(args) > 0 && !slices.Contains([]string{"mutants", "timings", "help", "--help"}, args[0]) {
		os.Exit(program.Main(program.With{}))
	}
	process.RelaxAllTimers()
	ctx, stop := signal.NotifyContext(context.Background(), process.StopSignals()...)
	code := execute(ctx, args, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// machineKey is the key under which the context of a command has its [provision.Machine].
type machineKey struct{}

func envOf(cmd *cobra.Command) run.Env {
	return run.Env{Stdout: cmd.OutOrStdout(), Stderr: cmd.ErrOrStderr(),
		Machine: cmd.Context().Value(machineKey{}).(*provision.Machine)}
}

// execute runs the command that args name, and returns an exit code as raftcheck does.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	progress := terminal.NewProgress(stdout, stderr)
	stdout, stderr = progress.Guard(stdout), progress.Guard(stderr)
	ctx, stopProgress := progress.Start(ctx)
	defer stopProgress()
	machine := provision.NewMachine(func(note string) { fmt.Fprintln(stderr, note) })
	defer func() {
		if err := machine.Close(ctx); err != nil {
			fmt.Fprintf(stderr, "dev: %v\nhint: raftcheck cleanup\n", err)
		}
	}()
	root := &cobra.Command{Use: "dev", Short: "Test and measure raftcheck itself",
		SilenceErrors: true, SilenceUsage: true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true}}
	root.AddCommand(mutantsCmd(), timingsCmd())
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		return exit.With(exit.Usage, err)
	})
	err := root.ExecuteContext(context.WithValue(ctx, machineKey{}, machine))
	if err == nil {
		return exit.Valid
	}
	code, why := exit.CodeOf(err)
	if why != nil {
		fmt.Fprintln(stderr, "dev:", why)
	}
	if hint := exit.HintOf(why); hint != "" {
		fmt.Fprintln(stderr, "hint:", hint)
	}
	return code
}
