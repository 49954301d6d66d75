package simulator

import "github.com/raftcheck/raftcheck/node/raft"

// recovery is the invariant that a cluster works again once faults end.
const recovery = "recovery"

// endFaults ends all faults. From here on the cluster must recover, possibly with some nodes
// staying down that no quorum needs.
func (w *World) endFaults() {
	w.faultsEnded = true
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

// checkRecovered checks liveness after a period without faults: every client was served, no
// node has a pending read, and every member has applied the log up to lastCommitted, which
// was the commit index one second ago.
func (w *World) checkRecovered(lastCommitted raft.Index) {
	if w.failed() || !w.faultsEnded {
		return
	}
	for _, p := range w.nodes {
		if p.readsInCore > 0 {
			w.fail(recovery, "%s has not answered %d reads, the last of them asked %s ago or earlier",
				p.id, p.readsInCore, millis(w.plan.Settle/3))
			return
		}
	}
	for i := range w.clients {
		if w.clients[i].completedOps == 0 {
			w.fail(recovery, "client %d got no answer in %s of calm", i, millis(w.plan.Settle))
			return
		}
	}
	// With large clock drift, a leader can lose its followers even without faults. In case that
	// has just happened, allow a second for an election.
	for end := w.now + second; w.leader() == nil && w.now < end && !w.failed(); {
		w.runUntil(w.now + second/10)
	}
	l := w.leader()
	if l == nil {
		w.fail(recovery, "nobody leads after %s of calm", millis(w.plan.Settle))
		return
	}
	config := l.mirror.config()
	if config.Joint() {
		w.fail(recovery, "the change to %s is not finished after %s of calm",
			config, millis(w.plan.Settle))
	}
	for _, id := range config.Members() {
		p := w.process(id)
		if p.retired {
			continue
		}
		if w.plan.Raft.MaxBatchBytes < 1000 && p.machine.applied > p.appliedAtStop {
			continue // one entry per message, with reordering: slow, but making progress
		}
		if p.machine.applied < lastCommitted {
			w.fail(recovery, "%s has applied %d of %d after %s of calm",
				id, p.machine.applied, lastCommitted, millis(w.plan.Settle))
		}
	}
}
