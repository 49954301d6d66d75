package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// orderSearch looks for an order of the writes that no read has ordered. Of two writers of a key,
// one must commit before the other takes its snapshot, and the readers of the first version must
// miss the second. The problem is NP-complete, so the search starts with a likely schedule, and
// tries both orders only for the writers that conflict in it.
type orderSearch struct {
	*schedule
	txns    []Txn
	writes  [][]*keyWrite // by key
	pending []*conflict   // a stack of conflicts to resolve, with the earliest on top
	gaveUp  bool
}

// keyWrite is the last write of a transaction to a key, and the transactions that read it.
type keyWrite struct {
	txnWrite
	key     string
	readers []int
}

// conflict is a pair of writes to one key.
type conflict struct{ first, second *keyWrite }

// assumption is a dependency that follows from one order of a conflict.
type assumption struct {
	from int
	link
	of *conflict
}

// refutation shows that no schedule exists with the orders that were chosen for some conflicts.
type refutation struct {
	chosen  map[*conflict]bool
	nodes   map[int]bool  // the nodes of the graph that the proof uses
	example []*assumption // these close one of the proof's cycles
	root    *conflict     // both of its orders are refuted
}

// checkWriteOrders reports an anomaly if every order of the writes has a forbidden cycle.
func (a *analysis) checkWriteOrders() (gaveUp bool) {
	s := orderSearch{schedule: newSchedule(a), txns: a.txns}
	for _, o := range a.keys {
		s.writes = append(s.writes, a.lastWrites(o))
	}
	r := s.refute()
	if r == nil {
		return s.gaveUp
	}
	for _, x := range r.example {
		a.graph.add(x.from, x.to, x.Edge)
	}
	a.checkCycles()
	x, first, second := &a.anomalies[0], r.root.first, r.root.second
	x.Key = first.key
	x.Text = fmt.Sprintf("Two transactions wrote %s and %s to %s, but neither order of the two "+
		"agrees with what clients read.", phrase.Inline(first.value), phrase.Inline(second.value),
		phrase.InlineKey(x.Key))
	for _, i := range slices.Sorted(maps.Keys(r.nodes)) {
		if i < len(a.txns) && !slices.Contains(x.Txns, i) && !slices.Contains(x.Shown, i) {
			x.Shown = append(x.Shown, i)
		}
	}
	return false
}

// hasOpenWrite reports whether a register was read as a transaction with an unknown outcome wrote
// it. Nothing orders such a write: what the transaction read is unknown, and it has no end.
func (a *analysis) hasOpenWrite() bool {
	for i, t := range a.txns {
		isWrite := func(s Step) bool { return s.Kind == Write }
		if t.Fate == Open && a.wasRead[i] && slices.ContainsFunc(t.Steps, isWrite) {
			return true
		}
	}
	return false
}

// lastWrites returns the versions of o that took effect, in no particular order.
func (a *analysis) lastWrites(o *object) (all []*keyWrite) {
	readers := map[string][]int{}
	for _, r := range o.reads {
		if n := len(r.values); n > 0 {
			readers[r.values[n-1]] = append(readers[r.values[n-1]], r.txn)
		}
	}
	for v, w := range o.writers {
		if w.last && a.happened(w.txn) {
			all = append(all, &keyWrite{txnWrite{w.txn, v}, o.key, readers[v]})
		}
	}
	return all
}

// refute returns nil if it finds a schedule without conflicts, or gives up.
func (s *orderSearch) refute() *refutation {
	c := s.nextConflict()
	if s.gaveUp = c != nil && s.work > limit.WriteOrderSteps.Value(); c == nil || s.gaveUp {
		return nil
	}
	r := s.refuteWith(c.dependencies(c.first, c.second))
	if r == nil || !r.chosen[c] { // the other order would fail for the same reason
		return r
	}
	other := s.refuteWith(c.dependencies(c.second, c.first))
	if other == nil || !other.chosen[c] {
		return other
	}
	if s.txns[c.second.txn].To < s.txns[c.first.txn].To {
		r.example = other.example // show the order that clients would expect
	}
	maps.Copy(r.chosen, other.chosen)
	maps.Copy(r.nodes, other.nodes)
	delete(r.chosen, c)
	r.root, r.nodes[c.first.txn], r.nodes[c.second.txn] = c, true, true
	s.pending = append(s.pending, c) // it is likely to fail again, so try it first
	return r
}

// refuteWith is like refute, with further dependencies.
func (s *orderSearch) refuteWith(assumed []assumption) *refutation {
	if len(assumed) == 0 {
		return s.refute()
	}
	cycle := s.assume(&assumed[0])
	if cycle == nil {
		defer s.retract(&assumed[0])
		return s.refuteWith(assumed[1:])
	}
	r := &refutation{chosen: map[*conflict]bool{}, nodes: map[int]bool{}}
	for _, p := range cycle {
		r.nodes[p.event/2] = true
		if p.assumed != nil {
			r.chosen[p.assumed.of], r.example = true, append(r.example, p.assumed)
		}
	}
	return r
}

// nextConflict returns two writes that the schedule has in neither order, or nil if there are none.
func (s *orderSearch) nextConflict() *conflict {
	byCommit := func(x, y *keyWrite) int {
		return cmp.Compare(s.place[s.commit(x.txn)], s.place[s.commit(y.txn)])
	}
	isOpen := func(c *conflict) bool {
		return slices.ContainsFunc(c.dependencies(c.first, c.second), s.violates) &&
			slices.ContainsFunc(c.dependencies(c.second, c.first), s.violates)
	}
	for i, c := range slices.Backward(s.pending) {
		if s.pending = s.pending[:i]; isOpen(c) {
			return c
		}
	}
	for _, writes := range s.writes {
		slices.SortFunc(writes, byCommit)
		for i := 1; i < len(writes); i++ {
			if c := (&conflict{writes[i-1], writes[i]}); isOpen(c) {
				s.pending = append(s.pending, c)
			}
		}
	}
	if len(s.pending) == 0 {
		return nil
	}
	slices.SortFunc(s.pending, func(x, y *conflict) int { return byCommit(y.second, x.second) })
	return s.nextConflict()
}

// dependencies returns what follows from one order of the two writes of c.
func (c *conflict) dependencies(earlier, later *keyWrite) []assumption {
	all := []assumption{{earlier.txn, link{later.txn, Edge{WW, later.key, later.value}}, c}}
	for _, reader := range earlier.readers {
		if reader != later.txn {
			all = append(all, assumption{reader, link{later.txn, Edge{RW, later.key, later.value}}, c})
		}
	}
	return all
}
