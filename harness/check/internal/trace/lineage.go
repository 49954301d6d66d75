package trace

// lineage says which entries precede those of each term. A term has one leader, which appends to
// the log that it had when it was elected. So an entry has the same predecessors in all logs (log
// matching, paper §5.3), and the last entry of a log determines all others.
type lineage map[uint64]block

// block says where the entries of a term are: from index first on, after an entry of term before.
type block struct{ first, before uint64 }

// end is the last entry of a log. The zero value is that of an empty one.
type end struct{ index, term uint64 }

// tail follows the end of one node's log.
type tail struct {
	end
	known bool
	// cut is the end before the node discarded entries; zero if that is not known. The entries that
	// remain did not change.
	cut end
}

// take updates t with an event.
func (t *tail) take(e *event) {
	switch e.Ev {
	case "start", "append":
		t.end, t.known = end{e.Index, e.Term}, true
	case "snapshot":
		if e.Detail == "installed" {
			t.end, t.known = end{e.Index, e.Term}, true
		}
	case "truncate":
		// The append that follows has the term.
		if t.cut = t.end; !t.known {
			t.cut = end{}
		}
		t.end, t.known = end{index: max(e.Index, 1) - 1}, e.Index == 1
	case evGap:
		*t = tail{}
	}
}

// newLineage finds the log that each leader had when it was elected.
func newLineage(traces []nodeTrace) lineage {
	all := lineage{}
	for i := range traces {
		var t tail
		for k := range traces[i].events {
			e := &traces[i].events[k]
			t.take(e)
			if _, led := all[e.Term]; e.Ev == "become_leader" && !led && t.known &&
				t.index == e.Index && t.term < e.Term {
				all[e.Term] = block{e.Index + 1, t.term}
			}
		}
	}
	return all
}

// term returns the term of the entry at index in the log that ends with e, if the traces show it.
func (l lineage) term(e end, index uint64) (term uint64, known bool) {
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
func (l lineage) terms(a, b end, index uint64) (s, t uint64, known bool) {
	s, known = l.term(a, index)
	t, too := l.term(b, index)
	return s, t, known && too
}
