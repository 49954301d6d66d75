package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// network is the links between the nodes. A link may be cut by several faults at once.
type network struct {
	nodes       int
	cuts        []int16     // by link: how many faults cut it
	lastArrival []raft.Time // by link: when its last message arrives, for links that keep order
}

func (n *network) init(nodes int) {
	n.nodes = nodes
	n.cuts = make([]int16, nodes*nodes)
	n.lastArrival = make([]raft.Time, nodes*nodes)
}

func (n *network) link(from, to raft.ID) int { return int(from-1)*n.nodes + int(to-1) }

// isCut reports whether a partition blocks messages in this direction.
func (w *World) isCut(from, to raft.ID) bool { return w.net.cuts[w.net.link(from, to)] > 0 }

// latency returns a random delay for a message.
func (w *World) latency() raft.Time {
	if chance(w.rng, w.plan.LongPerMille) && !w.faultsEnded {
		return w.plan.Delay + upTo(w.rng, w.plan.LongDelay)
	}
	return w.plan.Delay + upTo(w.rng, w.plan.Jitter)
}

// transmit sends a message, which may be lost, duplicated, delayed or reordered.
func (w *World) transmit(p *process, m *raft.Message) {
	if m.To == 0 || int(m.To) > len(w.nodes) {
		w.fail("addressing", "%s sends to %s: %s", p.id, m.To, describe(m))
		return
	}
	w.stats.Messages++
	w.checkPersisted(p, m)
	switch {
	case m.Kind == raft.MsgVote:
		w.recordVote(p, m.Term, p.id)
	case m.Kind == raft.MsgVoteResp && !m.Reject:
		w.recordVote(p, m.Term, m.To)
	}
	w.digest = mix(w.digest, uint64(m.Kind)<<56^uint64(m.To)<<48^uint64(m.Term)<<32^uint64(m.Index))
	if w.log != nil {
		w.trace(p, "sends to "+m.To.String(), describe(m))
	}
	if w.tracer != nil {
		w.tracer.lastID++
		w.tracer.message(p, "send", m, m.To, w.tracer.lastID)
	}
	if w.isCut(m.From, m.To) || !w.faultsEnded && chance(w.rng, w.plan.LossPerMille) {
		return
	}
	w.deliverLater(m)
	if !w.faultsEnded && chance(w.rng, w.plan.DupPerMille) {
		w.deliverLater(m)
	}
}

func (w *World) deliverLater(m *raft.Message) {
	at := w.now + w.latency()
	if w.plan.FIFO {
		busy := &w.net.lastArrival[w.net.link(m.From, m.To)]
		at = max(at, *busy)
		*busy = at
	}
	to := w.process(m.To)
	place := w.slab.put(m)
	if w.tracer != nil {
		w.tracer.idBySlot[place] = w.tracer.lastID
	}
	w.queue.push(event{at: at, kind: evDeliver, node: int16(m.To),
		generation: to.generation, arg: place})
}

// deliver hands a message to its receiver, if the receiver is running and the link was not cut
// meanwhile. A message may outlive the process that it was sent to, and arrive after a restart.
func (w *World) deliver(e *event) {
	p := w.nodes[e.node-1]
	if p.core != nil && p.paused {
		p.queued = append(p.queued, *e)
		return
	}
	m := w.slab.take(e.arg)
	if p.core == nil || !w.plan.LateArrival && w.isCut(m.From, m.To) {
		return
	}
	if w.log != nil {
		w.trace(p, "hears from "+m.From.String(), describe(&m))
	}
	if w.tracer != nil {
		p.inbox = append(p.inbox, inboxMessage{m, w.tracer.idBySlot[e.arg]})
		p.batchOrDrain()
		return
	}
	p.lastHeard[m.From] = p.localTime()
	before := p.core.Term()
	p.core.Step(p.localTime(), m)
	if m.Kind == raft.MsgTimeoutNow && m.Term < before && p.core.Term() > before {
		w.fail("late order", "%s campaigns in term %d by an order of term %d",
			p.id, p.core.Term(), m.Term)
	}
	p.afterInput()
}
