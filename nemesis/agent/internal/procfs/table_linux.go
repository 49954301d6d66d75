package procfs

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Table lists the processes of a node: all processes of the PID namespace except the agent and the
// resident launcher, which starts the node in a reused container.
type Table struct {
	// Self is the PID of the agent.
	Self int
	// Mu is held while processes are signalled, traced or started, so that these do not race.
	Mu sync.Mutex

	launcherPID atomic.Int64
}

// Lock locks Mu on behalf of a request. If the request was cancelled while it waited, Lock returns
// an error and leaves Mu unlocked, so that a fault is never injected after the harness has given up
// on it and healed it.
func (t *Table) Lock(ctx context.Context) error {
	t.Mu.Lock()
	if ctx.Err() != nil {
		t.Mu.Unlock()
		return context.Cause(ctx)
	}
	return nil
}

// SetLauncher records the PID of the resident launcher.
func (t *Table) SetLauncher(pid int) { t.launcherPID.Store(int64(pid)) }

// Launcher returns the PID of the resident launcher, or 0 if there is none.
func (t *Table) Launcher() int { return int(t.launcherPID.Load()) }

// Key identifies a process even if its PID is reused.
type Key struct {
	PID     int
	Started uint64
}

// All returns the node's processes, oldest first. The node's first process always has Parent 0,
// even if the resident launcher started it.
func (t *Table) All() ([]Stat, error) {
	launcherPID := t.Launcher()
	all, err := List(t.Self, launcherPID)
	if err != nil {
		return nil, fmt.Errorf("list the node's processes: %w", err)
	}
	for i := range all {
		if all[i].Parent == launcherPID {
			all[i].Parent = 0
		}
	}
	return all, nil
}

// Living returns the node's processes, without zombies.
func (t *Table) Living() ([]Stat, error) {
	all, err := t.All()
	return slices.DeleteFunc(all, Stat.Dead), err
}

// StartTimeout bounds the wait for a node to start.
const StartTimeout = 20 * time.Second

// Key returns the key of the process.
func (st Stat) Key() Key { return Key{st.PID, st.Started} }
