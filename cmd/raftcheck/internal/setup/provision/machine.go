package provision

import (
	"context"
	"log/slog"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
)

// Machine is what all runs of a command share, whatever builds they test: what is known about this
// machine and its engine, and a pool of containers. It may be used concurrently, and must be
// closed. With a nil Machine, each run examines the machine and has its own containers.
type Machine struct {
	known Cache
	pool  *docker.Pool
}

// NewMachine returns a Machine that has not been examined yet. It calls tell with a sentence if
// containers cannot be reused.
func NewMachine(tell func(text string)) *Machine { return &Machine{pool: docker.NewPool(tell)} }

// Close removes the containers of the pool.
func (m *Machine) Close(ctx context.Context) error { return m.pool.Close(ctx) }

// PoolSize is [docker.Pool.Size].
func (m *Machine) PoolSize() (clusters int, cost time.Duration) {
	if m == nil {
		return 0, 0
	}
	return m.pool.Size()
}

// facts returns where results of [once] about the machine are kept.
func (m *Machine) facts() *Cache {
	if m == nil {
		return nil
	}
	return &m.known
}

// connect connects to the engine. The caller closes the result.
func (m *Machine) connect(ctx context.Context, log *slog.Logger) (*docker.Engine, error) {
	if m == nil {
		return docker.Connect(ctx, log)
	}
	return m.pool.Connect(ctx, log)
}
