package program

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/nemesis/agent"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/simulation"
)

// hiddenCmds returns the commands with which raftcheck starts itself beside the nodes.
func hiddenCmds() []*cobra.Command {
	hidden := func(use, short string, args cobra.PositionalArgs,
		do func(*cobra.Command, []string) error) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: args, Hidden: true, RunE: do}
	}
	// The launcher is the first program in a node's container, see [agent.Gate].
	launcher := hidden("gate PROGRAM ARG...", "start a node once its disk is mounted",
		cobra.MinimumNArgs(1), func(_ *cobra.Command, args []string) error { return agent.Gate(args) })
	launcher.DisableFlagParsing = true // the flags are those of the program

	// The reaper waits during a run, and removes everything that the run created once its harness has
	// exited. The harness holds the reaper's standard input open, so the end of that input signals
	// the exit.
	inNamespaces := false
	reaper := hidden("guardian RUN", "clean up after a raftcheck that died", cobra.ExactArgs(1),
		func(cmd *cobra.Command, args []string) error {
			if inNamespaces {
				return local.Guard("", args[0], cmd.InOrStdin())
			}
			return docker.Watch(cmd.Context(), args[0], cmd.InOrStdin(), cmd.OutOrStdout(),
				textLog(cmd.ErrOrStderr()))
		})
	reaper.Flags().BoolVar(&inNamespaces, "local", false, "the run does not use Docker")

	return []*cobra.Command{launcher, reaper,
		hidden("driver", "run client operations (started by raftcheck)", noArgs, runDriver),
		hidden("agent", "inject faults into a node (started by raftcheck)", noArgs, runAgent),
		hidden(run.TracerCommand, "carry out a simulation (started by raftcheck)", noArgs,
			func(*cobra.Command, []string) error { return simulation.Serve() }),
		hidden(run.HostCommand, "serve a simulation in a container (started by raftcheck)", noArgs,
			func(*cobra.Command, []string) error { return run.HostSimulation(os.Stdin, os.Stdout) }),
		hidden(run.RecorderCommand, "record a simulated run (started by raftcheck)", noArgs,
			func(cmd *cobra.Command, _ []string) error {
				debug.SetGCPercent(driverGCPercent)
				return envOf(cmd).RecordInside(cmd.Context(), os.Stdout)
			}),
		hidden("fabric RUN", "hold the namespaces of a run (started by raftcheck)",
			cobra.ExactArgs(1), func(cmd *cobra.Command, _ []string) error {
				return local.Fabric(textLog(cmd.ErrOrStderr()))
			}),
		hidden("pod SPEC", "inject faults into a node without Docker (started by raftcheck)",
			cobra.ExactArgs(1), func(cmd *cobra.Command, args []string) error {
				if err := local.Pod(args[0]); err != nil { // it sets up the node's namespaces
					return err
				}
				return runAgent(cmd, nil)
			}),
	}
}

// driverGCPercent is the GOGC of client drivers. Their heaps are so small that with the default
// they would collect garbage many times a second.
const driverGCPercent = 400

// runAgent runs the agent beside a node. As process 1 of a pod it does not exit when its input
// ends, because the node's namespaces would disappear with it.
func runAgent(cmd *cobra.Command, _ []string) error {
	// An agent that holds crash states has a large heap, which needs a low GOGC. Other agents have a
	// tiny heap, which a low GOGC would collect too often. An unused allocation, the ballast, makes
	// those collections rare. It is never touched, so it takes no physical memory.
	const ballastBytes, gcPercent = 24 << 20, 50
	defer runtime.KeepAlive(make([]byte, ballastBytes))
	debug.SetGCPercent(gcPercent)
	return agent.Run(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(),
		agent.Options{Stay: os.Getpid() == 1, Log: textLog(cmd.ErrOrStderr())})
}

// runDriver runs the client driver, in the network of the cluster.
func runDriver(cmd *cobra.Command, _ []string) error {
	if err := launcher.ReplaceStreams(); err != nil {
		return fmt.Errorf("driver: %w", err)
	}
	debug.SetGCPercent(driverGCPercent)
	process.RelaxAllTimers()
	c := envOf(cmd).Catalog
	err := clientdriver.Serve(cmd.Context(), process.Polled(cmd.InOrStdin()), cmd.OutOrStdout(),
		func(system sut.Ref, workload string) (sut.System, clientdriver.Do, error) {
			s, err := c.OpenSystem(system)
			if err != nil {
				return nil, nil, err
			}
			w, err := c.Workload(workload)
			if err != nil {
				return nil, nil, err
			}
			return s, w.Do, nil
		})
	if err != nil {
		return fmt.Errorf("driver: %w", err)
	}
	return nil
}

// textLog returns a logger that writes plain lines to w.
func textLog(w io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(w, nil)) }
