// Command testnode is the system that clustertest starts: a minimal program whose output shows the
// state of links, processes and disks. It is not a store.
//
//	testnode node    pings its peers continuously, and prints which pings arrive as JSON lines
//	testnode litter  prints what it finds in its container, and leaves something everywhere
//	testnode once    creates a file in each of some directories, and fails if one has it already
//	testnode abort   dies of SIGABRT after a moment
//	testnode driver  runs the commands on its standard input, such as dial, and prints the results
//	testnode agent   is the fault agent, so that one image serves a whole cluster
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/nemesis/agent"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "testnode:", err)
		os.Exit(1)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	role := ""
	if len(os.Args) > 1 {
		role = os.Args[1]
	}
	switch role {
	case "node":
		return runNode(ctx, os.Args[2:])
	case "litter":
		return runLitter(ctx, os.Args[2:])
	case "once":
		return runOnce(os.Args[2:])
	case "abort":
		time.Sleep(300 * time.Millisecond) // for the agent to find it
		debug.SetTraceback("crash")
		panic("abort")
	case "driver":
		if err := launcher.ReplaceStreams(); err != nil {
			return err
		}
		return runDriver(ctx, os.Stdin, os.Stdout)
	case "agent":
		return agent.Run(ctx, os.Stdin, os.Stdout, agent.Options{
			Stay: os.Getpid() == 1,
			Log:  slog.New(slog.NewTextHandler(os.Stderr, nil)),
		})
	}
	if role == "gate" {
		return agent.Gate(os.Args[2:])
	}
	return fmt.Errorf("role %q: want node, litter, once, abort, driver or agent", role)
}

func runOnce(dirs []string) error {
	for _, dir := range dirs {
		f, err := os.OpenFile(filepath.Join(dir, "once"), os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return err
		}
		f.Close()
	}
	return nil
}
