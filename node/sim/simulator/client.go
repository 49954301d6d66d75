package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// client performs one operation at a time: it writes a unique value, or reads. An operation
// must be ordered in the log after every operation that ended before it began. Requests and
// responses have no network delay, which makes that check as strict as possible.
type client struct {
	session    uint64 // the session ID in the real state machine; 0 until it is open
	seq        uint32 // the number of the current operation; a retried write keeps it
	busy       bool   // an operation is in progress
	isWrite    bool
	key        uint32
	node       raft.ID   // the node to try next
	nodesTried raft.ID   // counts the nodes tried since faults ended
	expires    raft.Time // when the current attempt times out

	minVersion   raft.Index // the newest version of the key that any client knew at the invocation
	minReadIndex raft.Index // the commit index at the invocation

	completedOps int // operations completed since faults ended
}

// newestSeen returns the newest version of key that any client has seen.
func (w *World) newestSeen(key uint32) *raft.Index { return &w.global.newestSeen[key] }

// clientStep begins, retries or waits for a client's operation.
func (w *World) clientStep(i int) {
	c := &w.clients[i]
	think, timeout := w.plan.Think, w.plan.Timeout
	if w.faultsEnded { // do not flood a cluster that has a backlog with retries
		think, timeout = max(think, 100*millisecond), max(timeout, second)
	}
	w.after(1+upTo(w.rng, 2*think), event{kind: evClient, node: int16(i)})
	if c.busy && w.now < c.expires {
		return
	}
	retryWrite, attemptFailed := c.busy && c.isWrite, c.busy
	if c.busy {
		w.stats.Undecided++
		c.node = w.anyNode() // the previous node may be cut off
	}
	if !retryWrite {
		c.busy = false
		if w.clientsStopped {
			return
		}
		c.seq++
		c.isWrite = w.rng.IntN(100) >= w.plan.ReadPct
		c.key = uint32(w.rng.IntN(maxKeys))
		c.minVersion = *w.newestSeen(c.key)
		c.minReadIndex = raft.Index(len(w.global.committed) - 1)
	}
	if c.node == 0 || !c.isWrite && w.rng.IntN(100) < w.plan.FollowerPct {
		c.node = w.anyNode()
	}
	if attemptFailed && w.faultsEnded {
		// Try every node in turn: random choice, or hints from former members, may never lead to a node
		// that can serve the client.
		c.nodesTried++
		c.node = c.nodesTried%raft.ID(len(w.nodes)) + 1
	}
	c.busy, c.expires = true, w.now+timeout
	w.invoke(i)
}

func (w *World) anyNode() raft.ID { return raft.ID(1 + w.rng.IntN(len(w.nodes))) }

// invoke hands a client's operation to a node. A paused node receives it when it resumes.
func (w *World) invoke(i int) {
	c := &w.clients[i]
	p := w.process(c.node)
	switch {
	case p.core == nil:
		w.redirectClient(i, 0)
	case p.paused:
		p.queued = append(p.queued, event{kind: evInvoke, arg: uint32(i), generation: c.seq})
	default:
		w.request(p, i, c.seq)
	}
}

// request delivers a client's operation to a node, unless the client has moved on to another
// operation.
func (w *World) request(p *process, i int, seq uint32) {
	c := &w.clients[i]
	if !c.busy || c.seq != seq {
		return
	}
	if w.tracer != nil {
		if p.drain(); p.core == nil {
			return
		}
	}
	var err error
	if c.isWrite {
		var first raft.Index
		var term raft.Term
		cmd := command{uint32(i), seq, c.key}
		first, term, err = p.core.Propose(p.localTime(), [][]byte{w.encode(c, cmd)})
		if err == nil {
			p.dropProposalsFrom(first)
			p.proposals = append(p.proposals, clientWrite{first, term, i, seq})
		}
	} else {
		id := uint64(i)<<32 | uint64(seq)
		if err = p.core.Read(p.localTime(), id); err == nil {
			p.readsInCore++
			p.w.tracer.event(p, raft.Event{Kind: "ask_read"}, id)
		}
	}
	if err != nil {
		w.redirectClient(i, p.core.Leader())
		return
	}
	p.afterInput()
}

func (w *World) encode(c *client, cmd command) []byte {
	if w.plan.Real {
		return cmd.encodeReal(c.session)
	}
	return cmd.encode()
}

// redirectClient makes a client try another node soon.
func (w *World) redirectClient(i int, hint raft.ID) {
	c := &w.clients[i]
	c.node = hint
	c.expires = w.now
}

// expireAttempt tells a client that the outcome of its operation is unknown.
func (w *World) expireAttempt(i int, seq uint32) {
	if c := &w.clients[i]; c.busy && c.seq == seq {
		c.expires = w.now
	}
}

// completeWrite completes a write that took effect at version.
func (w *World) completeWrite(i int, seq uint32, version raft.Index) {
	c := &w.clients[i]
	if !c.busy || c.seq != seq || !c.isWrite || version == 0 {
		return
	}
	if w.plan.Real && c.session == 0 {
		c.session, c.busy = uint64(version), false // the write itself comes next
		return
	}
	if version <= c.minVersion {
		w.fail("linearizability", "client %d wrote key %d as version %d, but %d was known before",
			i, c.key, version, c.minVersion)
	}
	w.stats.Writes++
	w.completeOp(c, version)
}

// checkReadIndex checks that a read's index covers everything committed before the read began.
func (w *World) checkReadIndex(p *process, i int, seq uint32, index raft.Index) {
	c := &w.clients[i]
	if c.busy && c.seq == seq && !c.isWrite && index < c.minReadIndex {
		w.fail("read index", "%s answers client %d's read with index %d; %d was decided before it began",
			p.id, i, index, c.minReadIndex)
	}
}

// completeRead completes a read from a state machine.
func (w *World) completeRead(i int, seq uint32, m *machine) {
	c := &w.clients[i]
	if !c.busy || c.seq != seq || c.isWrite {
		return
	}
	v := m.keys[c.key].version
	if v < c.minVersion {
		w.fail("linearizability", "client %d read key %d as version %d, but %d was known before",
			i, c.key, v, c.minVersion)
	}
	w.stats.Reads++
	w.completeOp(c, v)
}

func (w *World) completeOp(c *client, version raft.Index) {
	k := w.newestSeen(c.key)
	*k = max(*k, version)
	c.busy = false
	if w.faultsEnded {
		c.completedOps++
	}
}
