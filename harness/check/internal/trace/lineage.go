package trace

// lineage says which entries precede the entries of each term. A term has one leader, which appends
// to the log that it had when it was elected. So an entry has the same predecessors in all logs
// (log matching, paper §5.3), and the last entry of a log determines all its other entries.
type lineage map[uint64]termBlock

// termBlock says where the entries of a term are: from index first on, after an entry of term
// before.
type termBlock struct{ first, before uint64 }

// entryID identifies an entry by its index and term. It often stands for the log that ends with
// that entry. The zero value stands for an empty log.
type entryID struct{ index, term uint64 }

// logTail follows the end of one node's log.
type logTail struct {
	entryID
	known bool
	// beforeTruncate is the end before the node discarded entries; zero if that is not known. The
	// entries that remain did not change.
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
		// The append that follows has the term.
		if t.beforeTruncate = t.entryID; !t.known {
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
			if _, led := all[e.Term]; e.Ev == "become_leader" && !led && t.known &&
				t.index == e.Index && t.term < e.Term {
				all[e.Term] = termBlock{e.Index + 1, t.term}
			}
		}
	}
	return all
}

// term returns the term of the entry at index in the log that ends with e, if the traces show it.
func (l lineage) term(e entryID, index uint64) (term uint64, known bool) {
	if index > e.index {
		return 0, false
	}
	for term = e.term; index > 0; {
		if index == e.index {
			return term, true
		}
		b, led := l[term]
		switch {
		case !led:
			return 0, false
		case index >= b.first:
			return term, true
		}
		term = b.before
		if index == b.first-1 {
			return term, true
		}
	}
	return 0, true
}

// terms returns the terms of the entries at index in the logs that end with a and b, if the traces
// show both.
func (l lineage) terms(a, b entryID, index uint64) (s, t uint64, known bool) {
	s, known = l.term(a, index)
	t, too := l.term(b, index)
	return s, t, known && too
}
