package main

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
)

// machine is the state machine that Raft drives.
type machine struct {
	mu    sync.RWMutex // guards state
	state state
}

func newMachine() *machine {
	defaults := settings{DefaultPriority: 5, MaxAttempts: 3, MaxClaims: 4, KeepFinished: 20}
	return &machine{state: state{
		Settings: defaults, policy: defaults,
		Queues: map[string]queue{}, Jobs: map[string]job{}, Workers: map[string]worker{},
	}}
}

// Apply implements [raft.FSM]. It returns a [response].
func (m *machine) Apply(entry *raft.Log) any {
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		panic(fmt.Errorf("decode entry %d: %w", entry.Index, err))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Index = entry.Index
	return operations[c.Route].apply(&m.state, c)
}

// index returns the index of the last command in the state.
func (m *machine) index() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.state.Index
}
