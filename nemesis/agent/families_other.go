//go:build !linux

package agent

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

// newFamilies returns nil: all faults need features of the Linux kernel.
func newFamilies() []op.Family { return nil }

func hello() wire.Hello { return wire.Hello{PID: os.Getpid()} }

func reapOrphans(ctx context.Context) { <-ctx.Done() }

func serveRuns(context.Context, *slog.Logger) error { return errors.ErrUnsupported }
