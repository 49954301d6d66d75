package run

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Env holds the dependencies that a command passes to its runs.
type Env struct {
	// Catalog has the systems, workloads and faults of the program.
	Catalog catalog.Catalog
	// Stdin has the user's answers to questions; it may be nil.
	Stdin io.Reader
	// Stdout receives what the user asked for, and Stderr progress and errors.
	Stdout, Stderr io.Writer
	// Known, Machine, NewContainers, Coverage and Proofs are copied into each [Request].
	Known         KnownIssues
	Machine       *provision.Machine
	NewContainers bool
	Coverage      CoverageFunc
	Proofs        *api.Proofs
	// Maintainable lists the system files for which [Options.MayMaintain] is set.
	Maintainable []string
	// Simulate replaces real runs if it is set: [Do] returns its result, and starts no cluster. Tests
	// use it to exercise commands that make many runs.
	Simulate func(context.Context, Request) Result
}

// KnownIssues are the failures that the user has accepted. Package knownissue implements it.
type KnownIssues interface {
	// File returns the path of the file with the issues, or "" if there are none.
	File() string
	// Apply returns a checked run with its known failures marked.
	Apply(failure.Run) failure.Run
	// MayExplain reports whether a problem of a run in progress is a known issue, or may become one.
	MayExplain(*failure.Run, *failure.Problem) bool
}

// Request is a [Requester] whose runs print nothing but errors.
func (e Env) Request(p Plan) (Request, error) {
	spec, err := p.Resolve(e.Catalog)
	return e.RequestFor(spec), err
}

// RequestFor is [Env.Request] for settings that have been resolved.
func (e Env) RequestFor(spec Spec) Request {
	return Request{Spec: spec, simulate: e.Simulate, Known: e.Known, Watch: e.printErrors,
		Machine: e.Machine, NewContainers: e.NewContainers, Coverage: e.Coverage, Proofs: e.Proofs,
		Options: Options{LogLevel: slog.LevelError,
			MayMaintain: slices.Contains(e.Maintainable, spec.Config.System)}}
}

// printErrors is the [Watch] that prints only log messages and notices.
func (e Env) printErrors(event Event) {
	switch {
	case e.Stderr == nil:
	case event.Log != "":
		fmt.Fprint(e.Stderr, event.Log)
	case event.Notice != "":
		fmt.Fprintln(e.Stderr, terminal.Sanitize(event.Notice))
	}
}
