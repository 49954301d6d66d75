// Command testnode is the system that clustertest starts: a minimal program whose output shows the
// state of links, processes and disks. It is not a store.
//
//	testnode node    pings its peers continuously, and prints which pings arrive as JSON lines
//	testnode litter  prints the state of its container, and then leaves files and processes in it
//	testnode once    creates a file in each given directory, and fails if the file exists
//	testnode hang    does nothing until it is stopped
//	testnode abort   dies of SIGABRT after a short delay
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

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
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
	case "hang":
		<-ctx.Done()
		return nil
	case "abort":
		time.Sleep(300 * time.Millisecond) // give the agent time to notice this process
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
	case "gate": // the launcher, which starts a node's program in its container
		return agent.Gate(os.Args[2:])
	}
	return fmt.Errorf("role %q: want node, litter, once, hang, abort, driver or agent", role)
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
