package hashitrace

import (
	"sync"

	"github.com/hashicorp/raft"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// transport traces votes and acknowledgements. Heartbeats that take the library's fast path pass
// untraced.
type transport struct {
	raft.Transport
	t      *Tracer
	rpcs   chan raft.RPC // from forward to the library; unbuffered
	closed chan struct{}
	stop   func() // ends forward and waits for it
}

// newTransport returns a transport that supports pre-votes if inner does.
func newTransport(t *Tracer, inner raft.Transport) raft.Transport {
	tr := &transport{Transport: inner, t: t, rpcs: make(chan raft.RPC), closed: make(chan struct{})}
	done := make(chan struct{})
	tr.stop = sync.OnceFunc(func() {
		close(tr.closed)
		<-done
	})
	go func() {
		defer close(done)
		tr.forward(inner.Consumer())
	}()
	if preVote, ok := inner.(raft.WithPreVote); ok {
		return struct {
			*transport
			raft.WithPreVote
		}{tr, preVote}
	}
	return tr
}

// Consumer implements [raft.Transport].
func (tr *transport) Consumer() <-chan raft.RPC { return tr.rpcs }

// RequestVote implements [raft.Transport].
func (tr *transport) RequestVote(id raft.ServerID, target raft.ServerAddress,
	req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	err := tr.Transport.RequestVote(id, target, req, resp)
	if err == nil && resp.Granted {
		tr.t.write(event.Event{Ev: "recv", Detail: "vote_resp", Term: req.Term, Peer: string(id)})
	}
	return err
}

// Close implements [raft.WithClose].
func (tr *transport) Close() error {
	tr.stop()
	if c, ok := tr.Transport.(raft.WithClose); ok {
		return c.Close()
	}
	return nil
}

// forward hands RPCs to the library. The library answers each RPC before it takes the next, and so
// does forward: an answer is then in the trace before the next RPC can change the log.
func (tr *transport) forward(incoming <-chan raft.RPC) {
	for {
		select {
		case rpc := <-incoming:
			resp := tr.ask(rpc)
			rpc.Respond(resp.Response, resp.Error)
		case <-tr.closed:
			return
		}
	}
}

// ask returns the library's answer to an RPC.
func (tr *transport) ask(rpc raft.RPC) raft.RPCResponse {
	answer := make(chan raft.RPCResponse, 1)
	rpc.RespChan = answer
	tr.t.handling(rpc.Command)
	select {
	case tr.rpcs <- rpc:
	case <-tr.closed:
	}
	select {
	case resp := <-answer:
		tr.t.answering(resp)
		return resp
	case <-tr.closed:
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}

func (t *Tracer) handling(command any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.request = command
	// Which entries remain beside a snapshot depends on the log store, so the log is unknown from
	// here on. The event makes the gap visible even if a kill follows.
	if req, ok := command.(*raft.InstallSnapshotRequest); ok && req.Term >= t.term {
		t.out.Gap()
		t.writeFollower(req.Term)
	}
}

func (t *Tracer) answering(answer raft.RPCResponse) {
	t.mu.Lock()
	defer t.mu.Unlock()
	request := t.request
	t.request = nil
	switch req := request.(type) {
	case *raft.InstallSnapshotRequest:
		t.out.Gap() // the state machine may have gone back to an earlier index
	case *raft.RequestVoteRequest:
		resp, ok := answer.Response.(*raft.RequestVoteResponse)
		if ok && resp.Granted && len(req.ID) > 0 {
			t.out.Write(event.Event{Ev: "send", Detail: "vote_resp", Term: req.Term, Peer: string(req.ID)})
		}
	case *raft.AppendEntriesRequest:
		resp, ok := answer.Response.(*raft.AppendEntriesResponse)
		if n := len(req.Entries); ok && resp.Success && n > 0 {
			t.out.Write(event.Event{Ev: "send", Detail: "append_resp", Term: req.Term,
				Peer: string(req.ID), Index: req.Entries[n-1].Index})
		}
	}
}
