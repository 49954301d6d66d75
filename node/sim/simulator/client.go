package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// client performs one operation at a time: it writes a unique value, or reads. The time from
// invocation to answer is as short as possible, to make the check as strict as possible: an
// operation must be ordered in the log after every operation that ended before it began.
type client struct {
	session uint64 // of the real state machine; 0 until it is open
	seq     uint32 // of the current operation; retried commands keep it
	busy    bool
	write   bool
	key     uint32
	node    raft.ID // the node to try next
	turn    raft.ID // counts the nodes tried since faults ended
	expires raft.Time

	floor  raft.Index // the newest version of the key that any client knew at the invocation
	commit raft.Index // the commit index at the invocation

	done int // operations answered since faults ended
}

// known returns the newest version of key that any answer has shown.
func (w *World) known(key uint32) *raft.Index { return &w.truth.known[key] }

// clientStep begins, retries or waits for a client's operation.
func (w *World) clientStep(i int) {
	c := &w.clients[i]
	think, timeout := w.plan.Think, w.plan.Timeout
	if w.calm { // do not flood a cluster that has a backlog with retries
		think, timeout = max(think, 100*millisecond), max(timeout, second)
	}
	w.after(1+upTo(w.rng, 2*think), event{kind: evClient, node: int16(i)})
	if c.busy && w.now < c.expires {
		return
	}
	retry, again := c.busy && c.write, c.busy
	if c.busy {
		w.stats.Undecided++
		c.node = w.anyNode() // the one that was asked may be cut off
	}
	if !retry {
		c.busy = false
		if w.quiet {
			return
		}
		c.seq++
		c.write = w.rng.IntN(100) >= w.plan.ReadPct
		c.key = uint32(w.rng.IntN(maxKeys))
		c.floor = *w.known(c.key)
		c.commit = raft.Index(len(w.truth.committed) - 1)
	}
	if c.node == 0 || !c.write && w.rng.IntN(100) < w.plan.FollowerPct {
		c.node = w.anyNode()
	}
	if again && w.calm {
		// Try every node in turn: random choice, or hints from former members, may never lead to a node
		// that can serve the client.
		c.turn++
		c.node = c.turn%raft.ID(len(w.nodes)) + 1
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
		w.refused(i, 0)
	case p.paused:
		p.queued = append(p.queued, event{kind: evInvoke, arg: uint32(i), life: c.seq})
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
		if p.turn(); p.core == nil {
			return
		}
	}
	var err error
	if c.write {
		var first raft.Index
		var term raft.Term
		cmd := command{uint32(i), seq, c.key}
		first, term, err = p.core.Propose(p.local(), [][]byte{w.encode(c, cmd)})
		if err == nil {
			p.forgetFrom(first)
			p.asked = append(p.asked, clientWrite{first, term, i, seq})
		}
	} else {
		id := uint64(i)<<32 | uint64(seq)
		if err = p.core.Read(p.local(), id); err == nil {
			p.asking++
			p.w.tracer.event(p, raft.Event{Kind: "ask_read"}, id)
		}
	}
	if err != nil {
		w.refused(i, p.core.Leader())
		return
	}
	p.input()
}

func (w *World) encode(c *client, cmd command) []byte {
	if w.plan.Real {
		return cmd.encodeReal(c.session)
	}
	return cmd.encode()
}

// refused makes a client try another node soon.
func (w *World) refused(i int, hint raft.ID) {
	c := &w.clients[i]
	c.node = hint
	c.expires = w.now
}

// undecided tells a client that the outcome of its operation is unknown.
func (w *World) undecided(i int, seq uint32) {
	if c := &w.clients[i]; c.busy && c.seq == seq {
		c.expires = w.now
	}
}

// wrote answers a write that took effect at version.
func (w *World) wrote(i int, seq uint32, version raft.Index) {
	c := &w.clients[i]
	if !c.busy || c.seq != seq || !c.write || version == 0 {
		return
	}
	if w.plan.Real && c.session == 0 {
		c.session, c.busy = uint64(version), false // the write itself comes next
		return
	}
	if version <= c.floor {
		w.fail("linearizability", "client %d wrote key %d as version %d, but %d was known before",
			i, c.key, version, c.floor)
	}
	w.stats.Writes++
	w.answered(c, version)
}

// checkReadIndex checks that a read's index covers everything committed before the read began.
func (w *World) checkReadIndex(p *process, i int, seq uint32, index raft.Index) {
	c := &w.clients[i]
	if c.busy && c.seq == seq && !c.write && index < c.commit {
		w.fail("read index", "%s answers client %d's read with index %d; %d was decided before it began",
			p.id, i, index, c.commit)
	}
}

// readAnswered answers a read from a state machine.
func (w *World) readAnswered(i int, seq uint32, m *machine) {
	c := &w.clients[i]
	if !c.busy || c.seq != seq || c.write {
		return
	}
	v := m.keys[c.key].version
	if v < c.floor {
		w.fail("linearizability", "client %d read key %d as version %d, but %d was known before",
			i, c.key, v, c.floor)
	}
	w.stats.Reads++
	w.answered(c, v)
}

func (w *World) answered(c *client, version raft.Index) {
	k := w.known(c.key)
	*k = max(*k, version)
	c.busy = false
	if w.calm {
		c.done++
	}
}
