// Package hashitrace writes a trace for raftcheck from a store on github.com/hashicorp/raft. A
// [Tracer] wraps what the store hands to the library:
//
//	t, err := hashitrace.New(os.Stderr, cfg, logs, stable, snapshots, transport)
//	...
//	node, err := raft.NewRaft(cfg, fsm, t.Logs(), t.Stable(), snapshots, t.Transport())
//
// The LocalID of each node must be raftcheck's name for the node. docs/reference/TRACE.md lists the
// events.
package hashitrace

import (
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// Tracer writes the trace of one node. Its methods may be called concurrently.
type Tracer struct {
	id        raft.ServerID
	address   []byte // of this node, as the library stores it in a vote
	logs      raft.LogStore
	stable    raft.StableStore
	transport raft.Transport // wrapped

	mu       sync.Mutex // guards the fields below
	out      *event.Writer
	request  any    // the command of the RPC that the library has been handed, or nil
	last     uint64 // the last index of the log
	term     uint64 // the current term
	follows  uint64 // the term of the last become_follower event, or 0 after become_leader
	voteTerm uint64 // the term of the vote that is being saved
}

// New starts a trace on out, which is usually [os.Stderr] and must not buffer. Call New once in a
// process, just before [raft.NewRaft]. The Tracer takes the RPCs from the transport until the
// library closes the transport, which it does when it shuts down.
func New(out io.Writer, cfg *raft.Config, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport,
) (*Tracer, error) {
	index, term, err := logEnd(logs, snapshots)
	if err != nil {
		return nil, fmt.Errorf("hashitrace: find the end of the log: %w", err)
	}
	t := &Tracer{
		id: cfg.LocalID, address: transport.EncodePeer(cfg.LocalID, transport.LocalAddr()),
		logs: logs, stable: stable, last: index, out: event.NewWriter(out, string(cfg.LocalID)),
	}
	// The library, too, knows a missing key by the text of the error.
	if t.term, err = stable.GetUint64([]byte(keyTerm)); err != nil && err.Error() != "not found" {
		return nil, fmt.Errorf("hashitrace: read the current term: %w", err)
	}
	t.out.Write(event.Event{Ev: "start", Index: index, Term: term})
	t.writeFollower(t.term)
	t.transport = newTransport(t, transport)
	return t, nil
}

// Logs returns the log store to hand to the library. It tracks the commit index if the wrapped
// store does.
func (t *Tracer) Logs() raft.LogStore {
	if tracker, ok := t.logs.(commitTracker); ok {
		return commitTrackingLogStore{logStore{t.logs, t}, tracker}
	}
	return logStore{t.logs, t}
}

// Stable returns the stable store to hand to the library.
func (t *Tracer) Stable() raft.StableStore { return stableStore{t.stable, t} }

// Transport returns the transport to hand to the library.
func (t *Tracer) Transport() raft.Transport { return t.transport }

// Applied reports that the state machine has applied an entry. digest sums up the replicated state
// after the entry, and must be equal on all nodes; it may be empty.
func (t *Tracer) Applied(index, term uint64, digest string) {
	t.write(event.Event{Ev: "apply", Index: index, Term: term, Digest: digest})
}

func (t *Tracer) write(e event.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.out.Write(e)
}

func (t *Tracer) writeFollower(term uint64) {
	t.follows = term
	t.out.Write(event.Event{Ev: "become_follower", Term: term})
}

// follow notes that the node has accepted a request from the leader of a term.
func (t *Tracer) follow(term uint64) {
	if term != t.follows {
		t.writeFollower(term)
	}
}

// logEnd returns the last entry of the log, or of the latest snapshot if that ends later.
func logEnd(logs raft.LogStore, snapshots raft.SnapshotStore) (index, term uint64, err error) {
	if index, err = logs.LastIndex(); err != nil {
		return 0, 0, err
	}
	list, err := snapshots.List()
	if err != nil {
		return 0, 0, err
	}
	if len(list) > 0 && list[0].Index > index {
		return list[0].Index, list[0].Term, nil
	}
	var last raft.Log
	if index > 0 {
		err = logs.GetLog(index, &last)
	}
	return index, last.Term, err
}
