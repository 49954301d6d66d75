package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
)

// snapshot returns the state to save.
type snapshot func() state

// Snapshot implements [raft.FSM]. It copies the state, because Raft goes on applying entries while
// the snapshot is written.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if bug("late-snapshot") {
		return snapshot(m.copyState), nil
	}
	s := m.copyState()
	return snapshot(func() state { return s }), nil
}

// copyState returns a copy of the replicated state that later commands do not change.
func (m *machine) copyState() state {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.state
	s.Queues, s.Jobs, s.Workers = maps.Clone(s.Queues), maps.Clone(s.Jobs), maps.Clone(s.Workers)
	s.plan = plan{}
	if bug("thin-snapshot") {
		for id, j := range s.Jobs {
			j.LastError = ""
			s.Jobs[id] = j
		}
	}
	return s
}

// Persist implements [raft.FSMSnapshot].
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s()); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements [raft.FSMSnapshot].
func (snapshot) Release() {}

// Restore implements [raft.FSM]. It replaces the whole state, and so drops the plan.
func (m *machine) Restore(r io.ReadCloser) error {
	defer r.Close()
	m.mu.Lock()
	defer m.mu.Unlock()
	var s state
	if bug("merge-restore") {
		s.Workers = m.state.Workers
	}
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return fmt.Errorf("decode snapshot: %w", err)
	}
	s.policy = s.Settings
	if bug("idle-settings") {
		s.policy = m.state.policy
	}
	if bug("lost-counter") {
		s.Last.Job = 0
		for id := range s.Jobs {
			number, _ := strconv.Atoi(strings.TrimPrefix(id, "j-"))
			s.Last.Job = max(s.Last.Job, number)
		}
	}
	m.state = s
	return nil
}
