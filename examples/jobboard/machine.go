package main

import (
	"encoding/json"
	"fmt"
	"maps"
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
	if c.Key != "" {
		return m.state.applyOnce(c)
	}
	return operations[c.Route].apply(&m.state, c)
}

// reply is the saved response to a command with a key.
type reply struct {
	Index  uint64
	Status int
	Body   json.RawMessage
}

// applyOnce applies a command, unless one of the last 500 entries had its key.
func (s *state) applyOnce(c command) response {
	if old, found := s.Replies[c.Key]; found {
		return response{old.Status, old.Body}
	}
	res := operations[c.Route].apply(s, c)
	body, _ := json.Marshal(res.body) // every response can be encoded
	replies := map[string]reply{c.Key: {s.Index, res.status, body}}
	maps.Copy(replies, s.Replies)
	maps.DeleteFunc(replies, func(_ string, r reply) bool { return r.Index+500 < s.Index })
	s.Replies = replies
	return res
}

// index returns the index of the last command in the state.
func (m *machine) index() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.state.Index
}
