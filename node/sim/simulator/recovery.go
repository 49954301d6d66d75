package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// recovery is the invariant that a cluster works again once faults end.
const recovery = "recovery"

// endFaults ends all faults. From here on the cluster must recover, possibly with some nodes
// staying down that no quorum needs.
func (w *World) endFaults() {
	w.calm = true
	for i := range w.faults {
		if w.faults[i].links != nil {
			w.heal(i)
		}
	}
	if w.plan.StayDown {
		for _, i := range w.rng.Perm(len(w.nodes)) {
			w.maybeRetire(w.nodes[i])
		}
	}
	for _, p := range w.nodes {
		switch {
		case p.retired:
			p.crash()
		case p.core == nil:
			w.schedule(p, evStart, 0, 0)
		case p.paused:
			w.schedule(p, evResume, 0, 0)
		}
	}
}

// maybeRetire takes a node down permanently, if every configuration known to any node still has a
// quorum without it.
func (w *World) maybeRetire(p *process) {
	p.retired = true
	alive := func(id raft.ID) bool { return !w.process(id).retired }
	for _, q := range w.nodes {
		for i := range q.mirror.configs {
			if c := &q.mirror.configs[i].config; len(c.Voters) > 0 && !quorum(c, alive) {
				p.retired = false
				return
			}
		}
	}
	w.trace(p, "stays down", "")
}

// checkRecovered checks liveness after a period without faults: every client is served, no node
// leaves a read unanswered, and every member has applied up to last, the commit index of a second
// ago.
func (w *World) checkRecovered(last raft.Index) {
	if w.failed() || !w.calm {
		return
	}
	for _, p := range w.nodes {
		if p.asking > 0 {
			w.fail(recovery, "%s has not answered %d reads, the last of them asked %s ago or earlier",
				p.id, p.asking, show(w.plan.Settle/3))
			return
		}
	}
	for i := range w.clients {
		if w.clients[i].done == 0 {
			w.fail(recovery, "client %d got no answer in %s of calm", i, show(w.plan.Settle))
			return
		}
	}
	// Where clocks drift wildly a leader may lose its followers at any time, even a moment ago.
	for end := w.now + second; w.leader() == nil && w.now < end && !w.failed(); {
		w.runUntil(w.now + second/10)
	}
	l := w.leader()
	if l == nil {
		w.fail(recovery, "nobody leads after %s of calm", show(w.plan.Settle))
		return
	}
	config := l.mirror.config()
	if config.Joint() {
		w.fail(recovery, "the change to %s is not finished after %s of calm",
			config, show(w.plan.Settle))
	}
	for _, id := range config.Members() {
		p := w.process(id)
		if p.retired {
			continue
		}
		if w.plan.Raft.MaxBatchBytes < 1000 && p.machine.applied > p.atQuiet {
			continue // one entry per message, with reordering: slow, but making progress
		}
		if p.machine.applied < last {
			w.fail(recovery, "%s has applied %d of %d after %s of calm",
				id, p.machine.applied, last, show(w.plan.Settle))
		}
	}
}
