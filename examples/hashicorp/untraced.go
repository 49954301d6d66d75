//go:build !traced

package main

import "github.com/hashicorp/raft"

// newRaft starts the library without a trace, and so builds with its older versions too.
func newRaft(cfg *raft.Config, fsm *machine, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport,
) (*raft.Raft, error) {
	return raft.NewRaft(cfg, fsm, logs, stable, snapshots, transport)
}
