package provision

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Machine holds the state that all runs of a command share, whichever builds they test: cached
// facts about this machine and its Docker engine, and a pool of containers. It may be used
// concurrently, and must be closed. With a nil Machine, each run examines the machine and has its
// own containers.
type Machine struct {
	factCache Cache
	pool      *docker.Pool
	started   sync.Map // the set of the results of [startKey]
	// simulators is the set of the containers that [Machine.Simulator] has started.
	simulators sync.Map
}

// NewMachine returns a Machine that has not been examined yet. It calls notify with a sentence if
// containers cannot be reused.
func NewMachine(notify func(text string)) *Machine { return &Machine{pool: docker.NewPool(notify)} }

// Close removes all containers.
func (m *Machine) Close(ctx context.Context) (err error) {
	for s := range m.simulators.Range {
		err = errors.Join(err, s.(*docker.Simulator).Close(ctx))
	}
	return errors.Join(err, m.pool.Close(ctx))
}

// PoolSize is [docker.Pool.Size].
func (m *Machine) PoolSize() (clusters int, cost time.Duration) {
	if m == nil {
		return 0, 0
	}
	return m.pool.Size()
}

// RecordStart remembers that a cluster of a system has started with these builds.
func (m *Machine) RecordStart(system sut.System, builds *Ready) {
	if m != nil {
		m.started.Store(startKey(system, builds), true)
	}
}

// HasStarted reports whether [Machine.RecordStart] was called for a system and its builds.
func (m *Machine) HasStarted(system sut.System, builds *Ready) (has bool) {
	if m != nil {
		_, has = m.started.Load(startKey(system, builds))
	}
	return has
}

func startKey(system sut.System, builds *Ready) string {
	key := system.Name() + " " + builds.Image
	for _, b := range builds.Builds { // a path may hold one program after another
		key += " " + b.Digest
	}
	return key
}

// cache returns the cache of facts about the machine, or nil if m is nil.
func (m *Machine) cache() *Cache {
	if m == nil {
		return nil
	}
	return &m.factCache
}

// connect connects to the engine. The caller closes the result.
func (m *Machine) connect(ctx context.Context, log *slog.Logger) (*docker.Engine, error) {
	if m == nil {
		return docker.Connect(ctx, log)
	}
	return m.pool.Connect(ctx, log)
}
