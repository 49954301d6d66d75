//go:build !linux

package local

import (
	"context"
	"io"
	"log/slog"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// errNoLinux is returned on other systems than Linux.
var errNoLinux = &Error{Problem: "the local runtime needs Linux namespaces",
	Advice: "use Docker"}

// Runtime returns an error for everything: it needs Linux.
type Runtime struct{}

// New returns a Runtime.
func New(Config) *Runtime { return &Runtime{} }

// Name implements [cluster.Runtime].
func (r *Runtime) Name() string { return "local" }

// Check implements [cluster.Runtime].
func (r *Runtime) Check(context.Context) error { return errNoLinux }

// Up implements [cluster.Runtime].
func (r *Runtime) Up(context.Context, cluster.Spec) (cluster.Cluster, error) {
	return nil, errNoLinux
}

// Fabric returns an error.
func Fabric(*slog.Logger) error { return errNoLinux }

// Pod returns an error.
func Pod(string) error { return errNoLinux }

// Guard returns an error.
func Guard(string, string, io.Reader) error { return errNoLinux }

// ReapDead does nothing.
func ReapDead(string, *slog.Logger) ([]string, error) { return nil, nil }

// KeepProgram returns an error.
func KeepProgram(string) (string, error) { return "", errNoLinux }

// KeepProgramAs returns an error.
func KeepProgramAs(string, string) (string, error) { return "", errNoLinux }

// RemovePrograms does nothing.
func RemovePrograms() error { return nil }

// Probe returns an error.
func (r *Runtime) Probe(context.Context) ([]wire.Ability, error) { return nil, errNoLinux }
