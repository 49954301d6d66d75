package trace

// nodeState is the state of a node according to its trace.
type nodeState struct {
	node      string
	process   int        // counts its processes, and the places where events are missing
	promised  guarantees // by its process
	log       tail       // the end of its log
	now       members    // its current membership
	committed uint64     // its commit index since its start, or since events were missing
	role      string     // the event with which its role began; "" if that is not known
	term      uint64     // of its role
	leads     uint64     // the term in which it leads; 0 if it does not
	follows   uint64     // the term in which it follows; 0 if it does not
}

func (n *nodeState) take(e *event) {
	n.log.take(e)
	n.now.take(e)
	switch e.Ev {
	case "start", evGap:
		n.process++
		n.committed, n.role, n.leads, n.follows = 0, "", 0, 0
		if e.Ev == "start" {
			n.promised = e.Told
		}
	case "become_follower":
		n.role, n.term, n.leads, n.follows = e.Ev, e.Term, 0, e.Term
	case "become_leader":
		n.role, n.term, n.leads, n.follows = e.Ev, e.Term, e.Term, 0
	case "become_precandidate", "become_candidate":
		n.role, n.term, n.leads, n.follows = e.Ev, e.Term, 0, 0
	case "commit":
		n.committed = max(n.committed, e.Index)
	}
}

// isRemoved reports whether the node has committed a membership in which it is not a voter.
func (n *nodeState) isRemoved() bool {
	return n.now.known && !n.now.votes(n.node) && n.committed >= n.now.index
}

// visitor receives an event of a node, with the node's state before and after it.
type visitor func(before, now *nodeState, e *event)

// each passes the events of each node to a visitor of its own, which begin returns.
func (all *Set) each(begin func(node string) visitor) {
	for _, t := range all.traces {
		var before nodeState
		n, visit := nodeState{node: t.node}, begin(t.node)
		for i := range t.events {
			n.visit(&t.events[i], &before, visit)
		}
	}
}

// visit applies an event to n, saves the previous state in before, and calls the visitor.
func (n *nodeState) visit(e *event, before *nodeState, visit visitor) {
	if e.sends() || e.receives() { // messages change no state
		visit(n, n, e)
		return
	}
	*before = *n
	n.take(e)
	visit(before, n, e)
}
