// Package etcdtrace writes a trace for raftcheck from a store on go.etcd.io/raft/v3, version 3.6 or
// 3.7. The store tells a [Tracer] what it does with each [raft.Ready]:
//
//	rd := <-node.Ready()
//	tracer.Ready(rd)
//	save(rd)
//	tracer.Saved(rd)
//	tracer.Sending(rd)
//	send(rd.Messages)
//
// Each call belongs next to the step that it reports, in whatever order the store takes the steps:
// that order is what raftcheck judges. docs/reference/TRACE.md lists the events.
package etcdtrace

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// Options holds what a [raft.Config] does not say.
type Options struct {
	// Name returns raftcheck's name for the node with an ID. If Name is nil, ID 1 is "n1".
	Name func(id uint64) string
	// Voters are the IDs of all voters, if the membership never changes; otherwise nil. Without
	// Voters, raftcheck does not check majorities.
	Voters []uint64
}

// Tracer writes the trace of one node. Its methods may be called concurrently.
type Tracer struct {
	storage raft.Storage
	name    func(id uint64) string

	mu    sync.Mutex // guards the fields below
	out   *event.Writer
	state state  // after the last Ready
	last  uint64 // the last index of the log after the last Ready
	saved ballot // on the disk
}

// ballot is a term and the vote in it.
type ballot struct{ term, vote uint64 }

// state is what a Ready reports only when it has changed.
type state struct {
	ballot
	role   raft.StateType
	commit uint64
}

// New starts a trace on out, which is usually [os.Stderr] and must not buffer. Call New once in a
// process, after cfg.Storage has been loaded from the disk and before the first Ready.
func New(out io.Writer, cfg *raft.Config, opts Options) (*Tracer, error) {
	if cfg.AsyncStorageWrites {
		return nil, errors.New("etcdtrace: AsyncStorageWrites is not supported")
	}
	t := &Tracer{storage: cfg.Storage, name: opts.Name}
	if t.name == nil {
		t.name = func(id uint64) string { return fmt.Sprint("n", id) }
	}
	hard, _, err := cfg.Storage.InitialState()
	if err != nil {
		return nil, fmt.Errorf("etcdtrace: read the hard state: %w", err)
	}
	if t.last, err = cfg.Storage.LastIndex(); err != nil {
		return nil, fmt.Errorf("etcdtrace: read the last index: %w", err)
	}
	term, err := cfg.Storage.Term(t.last)
	if err != nil {
		return nil, fmt.Errorf("etcdtrace: read the term of entry %d: %w", t.last, err)
	}
	t.state = t.state.after(raft.Ready{HardState: hard})
	var voters []string
	for _, id := range opts.Voters {
		voters = append(voters, t.name(id))
	}
	t.out = event.NewWriter(out, t.name(cfg.ID))
	t.out.Write(event.Event{Ev: "start", Index: t.last, Term: term, Detail: strings.Join(voters, " ")})
	t.writeRole(t.state)
	t.writeSavedVote(t.state.ballot)
	return t, nil
}

// Saved reports that the snapshot, entries, term and vote of rd are on the disk. Call Saved after
// the sync.
func (t *Tracer) Saved(rd raft.Ready) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if b := (state{ballot: t.saved}).after(rd).ballot; b != t.saved {
		t.writeSavedVote(b)
	}
	if index, term := logEnd(rd); index > 0 {
		t.out.Write(event.Event{Ev: "saved", Index: index, Term: term})
	}
}

// Sending reports that the store is about to send rd.Messages. A store that sends some messages
// earlier than others passes each group as raft.Ready{Messages: group}.
func (t *Tracer) Sending(rd raft.Ready) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range rd.Messages {
		// A message of an earlier term may speak of a vote or of entries that no Ready has shown.
		if m := pointer[raftpb.Message](&rd.Messages[i]); value[uint64](m.Term) == t.state.term {
			t.writeMessage("send", value[uint64](m.To), m)
		}
	}
}

// Received reports a message from another node. Call Received before [raft.Node.Step].
func (t *Tracer) Received(m *raftpb.Message) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writeMessage("recv", value[uint64](m.From), m)
}

// Applied reports that the store has applied an entry. digest sums up the replicated state after
// the entry, and must be equal on all nodes; it may be empty.
func (t *Tracer) Applied(index, term uint64, digest string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.out.Write(event.Event{Ev: "apply", Index: index, Term: term, Digest: digest})
}

func (t *Tracer) writeSavedVote(b ballot) {
	t.saved = b
	e := event.Event{Ev: "saved_vote", Term: b.term}
	if b.vote != raft.None {
		e.Peer = t.name(b.vote)
	}
	t.out.Write(e)
}

// writeMessage writes the messages that promise something about the disk, and ignores all others.
func (t *Tracer) writeMessage(ev string, peer uint64, m *raftpb.Message) {
	if value[bool](m.Reject) {
		return
	}
	e := event.Event{Ev: ev, Term: value[uint64](m.Term)}
	switch value[raftpb.MessageType](m.Type) {
	case raftpb.MsgVote:
		e.Detail = "vote"
	case raftpb.MsgVoteResp:
		e.Detail = "vote_resp"
	case raftpb.MsgAppResp:
		e.Detail, e.Index = "append_resp", value[uint64](m.Index)
	default:
		return
	}
	e.Peer = t.name(peer)
	t.out.Write(e)
}
