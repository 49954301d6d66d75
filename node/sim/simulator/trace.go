package simulator

import (
	"encoding/json"
	"io"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/node/raft"
)

// Tell simulates a shorter run than [Run] and writes each node's trace to to(node). The
// traces are those of raftnode with --trace-entries, without the apply events. As in
// raftnode, the nodes use pre-vote and process inputs that arrive together as one batch.
func Tell(seed uint64, to func(node string) io.Writer) Result {
	rng := rand.New(rand.NewPCG(seed, 0x7e11))
	plan := planForSeed(seed, rng)
	plan.Duration, plan.Settle = plan.Duration/3, 10*second
	plan.Raft.NoPreVote, plan.Raft.NoCheckQuorum = false, false
	w := newWorld(plan, rng)
	w.tracer = &traceWriter{writerFor: to, idBySlot: map[uint32]uint64{}}
	return w.run()
}

// traceWriter writes the traces of all nodes. A nil traceWriter writes nothing.
type traceWriter struct {
	writerFor func(node string) io.Writer
	lastID    uint64            // the ID of the last message sent
	idBySlot  map[uint32]uint64 // the IDs of messages in flight, by their index in the slab
}

// inboxMessage is a message that a node has not processed yet.
type inboxMessage struct {
	raft.Message
	mid uint64
}

// processInbox does what raftnode's loop does in each step before it carries out effects: it
// processes the messages that have arrived and checks the clock.
func (p *process) processInbox() {
	for i := range p.inbox {
		m := &p.inbox[i]
		p.w.tracer.message(p, "recv", &m.Message, m.From, m.mid)
		p.lastHeard[m.From] = p.localTime()
		p.core.Step(p.localTime(), m.Message)
	}
	p.inbox = p.inbox[:0]
	if p.localTime() >= p.core.Deadline() {
		p.core.Tick(p.localTime())
	}
}

// traceLine is an event in raftnode's trace format.
type traceLine struct {
	Seq      uint64 `json:"seq"`
	Time     uint64 `json:"t"`
	Node     string `json:"node"`
	Ev       string `json:"ev"`
	Term     uint64 `json:"term,omitempty"`
	Index    uint64 `json:"index,omitempty"`
	First    uint64 `json:"first,omitempty"`
	Peer     string `json:"peer,omitempty"`
	Mid      uint64 `json:"mid,omitempty"` // the ID of a message or read
	Detail   string `json:"detail,omitempty"`
	Patience uint64 `json:"patience,omitempty"` // the election timeout in ns, in start events
	Lease    uint64 `json:"lease,omitempty"`    // the read lease in ns, in start events
}

// event writes an event of p. mid identifies a message or read.
func (t *traceWriter) event(p *process, e raft.Event, mid uint64) {
	if t == nil {
		return
	}
	line := traceLine{Time: uint64(p.localTime()), Node: p.id.String(), Ev: e.Kind,
		Term:  uint64(e.Term),
		Index: uint64(e.Index), First: uint64(e.First), Mid: mid, Detail: e.Detail}
	if e.Peer != 0 {
		line.Peer = e.Peer.String()
	}
	if e.Kind == raft.EventStart {
		p.traceSeq = 0
		o := &p.w.plan.Raft
		line.Patience = uint64(o.ElectionTimeout)
		if o.LeaseReads {
			drift := float64(o.MaxDriftPPM) / 1e6
			line.Lease = uint64(float64(o.ElectionTimeout) * (1 - drift) / (1 + drift))
		}
	}
	p.traceSeq++
	line.Seq = p.traceSeq
	if err := json.NewEncoder(t.writerFor(line.Node)).Encode(line); err != nil {
		p.w.fail("trace", "%s: %v", p.id, err)
	}
}

// message writes that p has sent m to another node, or received it from there. Appends are not
// traced.
func (t *traceWriter) message(p *process, what string, m *raft.Message, other raft.ID, mid uint64) {
	if t == nil || m.Kind == raft.MsgAppend {
		return
	}
	if e, known := m.Event(what, other); known {
		t.event(p, e, mid)
	}
}

// saved traces the writes that p's disk has finished.
func (t *traceWriter) saved(p *process, writes []pendingWrite) {
	if t == nil {
		return
	}
	for i := range writes {
		w := &writes[i]
		if h := w.hard; h != nil {
			t.event(p, raft.Event{Kind: "saved_vote", Term: h.Term, Peer: h.Vote}, 0)
		}
		if w.reset != nil {
			t.event(p, raft.Event{Kind: "saved", Index: w.reset.Index, Term: w.reset.Term}, 0)
		}
		if n := len(w.entries); n > 0 {
			last := &w.entries[n-1]
			t.event(p, raft.Event{Kind: "saved", Index: last.Index, Term: last.Term}, 0)
		}
	}
}
