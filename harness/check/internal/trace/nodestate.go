package trace

// nodeState is the state of a node according to its trace.
type nodeState struct {
	node         string
	incarnation  int        // incremented at each start and at each gap in the trace
	guarantees   guarantees // declared by its current process
	log          logTail    // the end of its log
	members      members    // its current membership
	committed    uint64     // the highest commit index since the last start or gap
	role         string     // its last become_* event; "" if unknown
	term         uint64     // the term of that event
	leaderTerm   uint64     // the term in which it leads; 0 if it does not
	followerTerm uint64     // the term in which it follows; 0 if it does not
}

func (n *nodeState) update(e *event) {
	n.log.update(e)
	n.members.update(e)
	switch e.Ev {
	case "start", evGap:
		n.incarnation++
		n.committed, n.role, n.leaderTerm, n.followerTerm = 0, "", 0, 0
		if e.Ev == "start" {
			n.guarantees = e.Guarantees
		}
	case "become_follower":
		n.role, n.term, n.leaderTerm, n.followerTerm = e.Ev, e.Term, 0, e.Term
	case "become_leader":
		n.role, n.term, n.leaderTerm, n.followerTerm = e.Ev, e.Term, e.Term, 0
	case "become_precandidate", "become_candidate":
		n.role, n.term, n.leaderTerm, n.followerTerm = e.Ev, e.Term, 0, 0
	case "commit":
		n.committed = max(n.committed, e.Index)
	}
}

// isRemoved reports whether the node has committed a membership in which it is not a voter.
func (n *nodeState) isRemoved() bool {
	return n.members.known && !n.members.isVoter(n.node) && n.committed >= n.members.index
}

// visitor receives an event of a node, with the node's state before and after it.
type visitor func(before, now *nodeState, e *event)

// visitByNode walks through the traces one after the other. For each node it calls newVisitor once,
// and passes all events of the node to the resulting visitor.
func (set *Set) visitByNode(newVisitor func(node string) visitor) {
	for _, t := range set.traces {
		var before nodeState
		n, visit := nodeState{node: t.node}, newVisitor(t.node)
		for i := range t.events {
			n.visit(&t.events[i], &before, visit)
		}
	}
}

// visit applies an event to n, saves the previous state in before, and calls the visitor.
func (n *nodeState) visit(e *event, before *nodeState, visit visitor) {
	if e.isSend() || e.isReceive() { // messages change no state
		visit(n, n, e)
		return
	}
	*before = *n
	n.update(e)
	visit(before, n, e)
}
