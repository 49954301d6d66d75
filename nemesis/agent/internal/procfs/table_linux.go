package procfs

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Table is the processes of a node: all processes of the namespace except the agent, and a gate
// that stays alive.
type Table struct {
	// Self is the PID of the agent.
	Self int
	// Mu is held while processes are signalled, traced or started, so that these do not race.
	Mu sync.Mutex

	gate atomic.Int64
}

// SetGate sets the PID of the gate that starts the node's processes.
func (t *Table) SetGate(pid int) { t.gate.Store(int64(pid)) }

// Gate returns the PID of that gate, or 0 if there is none.
func (t *Table) Gate() int { return int(t.gate.Load()) }

// Key identifies a process even if its PID is reused.
type Key struct {
	PID     int
	Started uint64
}

// All returns the processes, oldest first. The first process of a node has the parent 0, whichever
// process started it.
func (t *Table) All() ([]Stat, error) {
	gate := t.Gate()
	all, err := List(t.Self, gate)
	if err != nil {
		return nil, fmt.Errorf("list the node's processes: %w", err)
	}
	for i := range all {
		if all[i].Parent == gate {
			all[i].Parent = 0
		}
	}
	return all, nil
}

// Living returns the processes that have a thread left.
func (t *Table) Living() ([]Stat, error) {
	all, err := t.All()
	return slices.DeleteFunc(all, Stat.Dead), err
}

// StartLimit bounds the wait for a node to start.
const StartLimit = 20 * time.Second

// Key returns the key of the process.
func (st Stat) Key() Key { return Key{st.PID, st.Started} }
