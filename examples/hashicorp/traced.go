//go:build traced

package main

import (
	"os"

	"github.com/hashicorp/raft"
	"github.com/raftcheck/raftcheck/trace/hashitrace"
)

// newRaft starts the library with a trace.
func newRaft(cfg *raft.Config, fsm *machine, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport,
) (*raft.Raft, error) {
	t, err := hashitrace.New(os.Stderr, cfg, logs, stable, snapshots, transport)
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(cfg, tracedMachine{fsm, t}, t.Logs(), t.Stable(), snapshots, t.Transport())
}

// tracedMachine reports each entry that it applies.
type tracedMachine struct {
	*machine
	tracer *hashitrace.Tracer
}

// Apply implements raft.FSM.
func (m tracedMachine) Apply(l *raft.Log) any {
	result := m.machine.Apply(l)
	m.tracer.Applied(l.Index, l.Term, m.Digest())
	return result
}
