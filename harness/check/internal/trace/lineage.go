package trace

// lineage maps each term to the place in the log where its entries begin. That suffices to
// reconstruct the terms of a whole log from its last entry: a term has one leader, which appends to
// the log that it had when it was elected, so an entry has the same predecessors in all logs (log
// matching, Raft paper §5.3).
type lineage map[uint64]termStart

// termStart holds the index of a term's first entry, and the term of the entry before it.
type termStart struct{ firstIndex, prevTerm uint64 }

// entryID identifies an entry by its index and term. It often stands for the log that ends with
// that entry. The zero value stands for an empty log.
type entryID struct{ index, term uint64 }

// logTail tracks the last entry of one node's log.
type logTail struct {
	entryID
	known bool // the trace shows both the index and the term of the last entry
	// beforeTruncate is the last entry before the latest truncation, or zero if that is not known. It
	// still determines the terms of the entries that survived the truncation.
	beforeTruncate entryID
}

// update updates t with an event.
func (t *logTail) update(e *event) {
	switch e.Ev {
	case "start", "append":
		t.entryID, t.known = entryID{e.Index, e.Term}, true
	case "snapshot":
		if e.Detail == "installed" {
			t.entryID, t.known = entryID{e.Index, e.Term}, true
		}
	case "truncate":
		// The event does not give the term of the new last entry. Unless the log is now empty, the tail
		// is unknown until the next append.
		t.beforeTruncate = t.entryID
		if !t.known {
			t.beforeTruncate = entryID{}
		}
		t.entryID, t.known = entryID{index: max(e.Index, 1) - 1}, e.Index == 1
	case evGap:
		*t = logTail{}
	}
}

// newLineage finds the log that each leader had when it was elected.
func newLineage(traces []nodeTrace) lineage {
	all := lineage{}
	for i := range traces {
		var t logTail
		for k := range traces[i].events {
			e := &traces[i].events[k]
			t.update(e)
			if _, hasLeader := all[e.Term]; e.Ev == "become_leader" && !hasLeader && t.known &&
				t.index == e.Index && t.term < e.Term {
				all[e.Term] = termStart{e.Index + 1, t.term}
			}
		}
	}
	return all
}

// termAt returns the term of the entry at index in the log that ends with e, if the traces show it.
func (l lineage) termAt(e entryID, index uint64) (term uint64, known bool) {
	if index > e.index {
		return 0, false
	}
	for term = e.term; index > 0; {
		if index == e.index {
			return term, true
		}
		start, hasLeader := l[term]
		switch {
		case !hasLeader:
			return 0, false
		case index >= start.firstIndex:
			return term, true
		}
		term = start.prevTerm
		if index == start.firstIndex-1 {
			return term, true
		}
	}
	return 0, true
}

// termsAt returns the terms of the entries at index in the logs that end with a and b, if the
// traces show both.
func (l lineage) termsAt(a, b entryID, index uint64) (termA, termB uint64, known bool) {
	termA, known = l.termAt(a, index)
	termB, alsoKnown := l.termAt(b, index)
	return termA, termB, known && alsoKnown
}
