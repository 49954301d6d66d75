// Package program implements the raftnode command. It is a package so that raftcheck can embed the
// node and run it without a checkout or a Go toolchain.
package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/node/kv"
	"github.com/raftcheck/raftcheck/node/server"
	"github.com/raftcheck/raftcheck/node/snapshot"
	"github.com/raftcheck/raftcheck/node/wal"
)

// The exit codes.
const (
	exitOK      = 0
	exitFailure = 1
	exitUsage   = 2
	exitCorrupt = 3 // the data directory is damaged, or is not this node's
	exitDisk    = 4 // the disk failed
)

// gcPercent spends memory on fewer collections: most of what a node allocates lives for one
// request.
const gcPercent = 200

const usage = `raftnode runs one member of a Raft cluster.

usage:
  raftnode --id n1 --peers n1=10.0.0.11,n2=10.0.0.12,n3=10.0.0.13 [--data DIR]
  raftnode dump [--json] DIR   print the records of a data directory
  raftnode health [URL]        ask a node whether it serves (for container health checks)
  raftnode version             print the version

stdout carries the event trace, stderr the log, both one JSON object per line.
exit codes: 0 stopped, 1 failed, 2 usage, 3 data directory unusable, 4 disk failed

flags (each also as environment variable, RAFTNODE_ID for --id):
`

// Main runs raftnode with the arguments after its name, and returns its exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 {
		switch args[0] {
		case "dump":
			return dump(args[1:], stdout, stderr)
		case "health":
			return health(args[1:], stdout, stderr)
		case "version":
			fmt.Fprintln(stdout, version())
			return exitOK
		}
	}
	cfg, code, done := parse(args, stdout, stderr)
	if done {
		return code
	}
	return serve(cfg)
}

// serve runs the node until a signal or a failure ends it.
func serve(cfg server.Config) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	signal.Ignore(syscall.SIGPIPE) // keep running if the reader of the trace goes away
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	log := cfg.Log
	began := time.Now()
	s, err := server.Start(cfg)
	if err != nil {
		code, hint := explain(err)
		log.Error("cannot start", "error", err, "hint", hint)
		return code
	}
	log.Info("serving", "data", cfg.Data, "version", version(),
		"boot_ms", time.Since(began).Milliseconds())
	select {
	case <-ctx.Done():
		log.Info("stopping")
	case <-s.Failed():
		log.Error("cannot go on", "error", s.Err())
	}
	stop() // a second signal ends the process at once
	return end(s, log)
}

func end(s *server.Server, log *slog.Logger) int {
	if err := s.Err(); err != nil {
		s.Kill()
		if _, disk := errors.AsType[*server.DiskError](err); disk {
			return exitDisk
		}
		return exitFailure
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if err := s.Stop(ctx); err != nil {
		log.Error("stop", "error", err)
		return exitFailure
	}
	return exitOK
}

// explain returns the exit code and a hint for an error that kept the node from starting.
func explain(err error) (code int, hint string) {
	_, corrupt := errors.AsType[*wal.CorruptError](err)
	_, damaged := errors.AsType[*snapshot.DamagedError](err)
	switch {
	case corrupt || damaged || errors.Is(err, server.ErrState) || errors.Is(err, kv.ErrSnapshot):
		return exitCorrupt, "other nodes may rely on the lost data: empty the directory and add the " +
			"node under a new id; `raftnode dump DIR` prints the readable records"
	case errors.Is(err, server.ErrIdentity):
		return exitCorrupt, "check --data, --id and --cluster"
	case errors.Is(err, server.ErrInUse):
		return exitCorrupt, "stop the other process, or name another directory with --data"
	case errors.Is(err, wal.ErrFormat):
		return exitCorrupt, "start the version of raftnode that wrote it, or a newer one"
	case errors.Is(err, syscall.EADDRINUSE):
		return exitFailure, "choose free ports with --client-port and --peer-port"
	case errors.Is(err, syscall.ENOSPC):
		return exitFailure, "free some space on the disk that holds --data"
	}
	return exitFailure, "raftnode --help"
}

func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "raftnode (unknown)"
	}
	v := "raftnode " + info.Main.Version + " " + info.GoVersion
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" || s.Key == "vcs.modified" && s.Value == "true" {
			v += " " + s.Key + "=" + s.Value
		}
	}
	return v
}
