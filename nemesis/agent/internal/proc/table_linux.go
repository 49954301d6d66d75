package proc

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Table is the processes of a node: all processes of the namespace except the agent.
type Table struct {
	// Self is the PID of the agent.
	Self int
	// Mu is held while processes are signalled, traced or started, so that these do not race.
	Mu sync.Mutex
}

// Key identifies a process even if its PID is reused.
type Key struct {
	PID     int
	Started uint64
}

// Living returns the processes that have a thread left.
func (t *Table) Living() ([]Stat, error) {
	all, err := List(t.Self)
	if err != nil {
		return nil, fmt.Errorf("list the node's processes: %w", err)
	}
	return slices.DeleteFunc(all, Stat.Dead), nil
}

// StartLimit bounds the wait for a node to start.
const StartLimit = 20 * time.Second

// Key returns the key of the process.
func (st Stat) Key() Key { return Key{st.PID, st.Started} }
