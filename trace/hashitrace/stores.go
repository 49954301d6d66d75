package hashitrace

import (
	"bytes"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// These are the library's keys in the stable store.
const (
	keyTerm      = "CurrentTerm"
	keyVoteTerm  = "LastVoteTerm"
	keyCandidate = "LastVoteCand"
)

// logStore traces changes to the log. An entry counts as saved when the wrapped store returns,
// since the library assumes the same.
type logStore struct {
	raft.LogStore
	t *Tracer
}

// commitTracker has the methods that raft.CommitTrackingLogStore adds to a log store. Version 1.7.3
// of the library does not declare that interface.
type commitTracker interface {
	StageCommitIndex(index uint64) error
	GetCommitIndex() (uint64, error)
}

// commitTrackingLogStore is a type of its own, since the library refuses RestoreCommittedLogs for a
// store without these methods, and must still do so when the store is traced.
type commitTrackingLogStore struct {
	logStore
	commitTracker
}

// IsMonotonic implements [raft.MonotonicLogStore].
func (s logStore) IsMonotonic() bool {
	m, ok := s.LogStore.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}

// StoreLog implements [raft.LogStore].
func (s logStore) StoreLog(entry *raft.Log) error {
	err := s.LogStore.StoreLog(entry)
	if err == nil {
		s.t.stored(entry, entry)
	}
	return err
}

// StoreLogs implements [raft.LogStore].
func (s logStore) StoreLogs(entries []*raft.Log) error {
	err := s.LogStore.StoreLogs(entries)
	if err == nil && len(entries) > 0 {
		s.t.stored(entries[0], entries[len(entries)-1])
	}
	return err
}

// DeleteRange implements [raft.LogStore].
func (s logStore) DeleteRange(from, to uint64) error {
	s.t.deleting(from)
	return s.LogStore.DeleteRange(from, to)
}

func (t *Tracer) stored(first, last *raft.Log) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if first.Index != t.last+1 { // a snapshot stands for the entries in between
		t.out.Gap()
	}
	req, _ := t.request.(*raft.AppendEntriesRequest)
	switch {
	case req != nil && slices.Contains(req.Entries, first):
		t.follow(req.Term)
	case first.Type == raft.LogNoop: // a node makes such an entry only when it begins to lead
		t.follows = 0
		t.out.Write(event.Event{Ev: "become_leader", Term: first.Term, Index: first.Index - 1})
	}
	t.last = last.Index
	t.out.Write(event.Event{Ev: "append", First: first.Index, Index: last.Index, Term: last.Term})
	t.out.Write(event.Event{Ev: "saved", Index: last.Index, Term: last.Term})
}

// deleting writes a truncation if the leader's request has another entry at index from. All other
// deletions remove entries that a snapshot covers. The events precede the deletion, so that a kill
// cannot make the entries look lost.
func (t *Tracer) deleting(from uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	req, _ := t.request.(*raft.AppendEntriesRequest)
	if req == nil {
		return
	}
	i := slices.IndexFunc(req.Entries, func(e *raft.Log) bool { return e.Index == from })
	var own raft.Log
	if i < 0 || t.logs.GetLog(from, &own) != nil || own.Term == req.Entries[i].Term {
		return
	}
	term := req.PrevLogTerm
	if i > 0 {
		term = req.Entries[i-1].Term
	}
	t.follow(req.Term)
	t.last = from - 1
	t.out.Write(event.Event{Ev: "truncate", Index: from})
	t.out.Write(event.Event{Ev: "saved", Index: t.last, Term: term})
}

// stableStore traces votes. The library saves the term of a vote, and then the candidate's address.
type stableStore struct {
	raft.StableStore
	t *Tracer
}

// SetUint64 implements [raft.StableStore].
func (s stableStore) SetUint64(key []byte, value uint64) error {
	if err := s.StableStore.SetUint64(key, value); err != nil {
		return err
	}
	s.t.mu.Lock()
	defer s.t.mu.Unlock()
	switch string(key) {
	case keyTerm:
		s.t.term = value
	case keyVoteTerm:
		s.t.voteTerm = value
	}
	return nil
}

// Set implements [raft.StableStore].
func (s stableStore) Set(key, value []byte) error {
	err := s.StableStore.Set(key, value)
	if err == nil && string(key) == keyCandidate {
		s.t.voted(value)
	}
	return err
}

func (t *Tracer) voted(address []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var peer string
	if bytes.Equal(address, t.address) {
		peer = string(t.id)
	} else if req, ok := t.request.(*raft.RequestVoteRequest); ok {
		peer = string(req.ID)
	}
	if peer == "" { // old versions of the library send no ID
		return
	}
	t.out.Write(event.Event{Ev: "vote_granted", Term: t.voteTerm, Peer: peer})
	t.out.Write(event.Event{Ev: "saved_vote", Term: t.voteTerm, Peer: peer})
}
