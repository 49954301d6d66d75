package mvcc

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/finding/limit"
)

// search finds the order of all operations. The revisions determine most of it: a change comes
// first among the operations that saw its revision. If no answer accounts for a change, an
// unanswered operation must have made it; if there are several candidates, each is tried in turn.
type search struct {
	*store
	byRevision []int32 // the answered operations
	first      []int32 // for each suffix of byRevision, the operation that ended first
	oldReads   []int32 // reads of old revisions, by the revision that they ask for
	witnesses  []int32 // indexes of pairs, sorted by revision
	lost       []int32 // unanswered operations, sorted by call time
	// writtenAt is the revision at which a key was seen to hold a value that only one operation
	// writes.
	writtenAt map[[2]string]int64
	last      int64 // the highest observed revision
	placed    []bool
	levels    []level
	deadEnds  map[[3]uint64]bool
	steps     int64
	problem   problem
}

// level is the change that created a revision.
type level struct {
	changes int     // the number of earlier changes
	by      int32   // the operation
	others  []int32 // the remaining candidates
	chosen  bool    // whether there were several candidates
	key     [3]uint64
}

// problem explains why no order gets past a revision. The search keeps the problem with the highest
// revision.
type problem struct {
	revision int64
	class    class.Class
	text     string
	ops      []int32
	// expected is what ops[0] should have returned. It is empty if no single operation is wrong.
	expected string
}

func newSearch(l *log) *search {
	s := &search{store: newStore(l), placed: make([]bool, len(l.ops)),
		deadEnds: map[[3]uint64]bool{}, writtenAt: writtenAt(l)}
	for i := range l.ops {
		switch o := &l.ops[i]; {
		case o.lost:
			s.lost = append(s.lost, int32(i))
		default:
			s.byRevision = append(s.byRevision, int32(i))
			s.last = max(s.last, o.revision)
			if o.old != 0 {
				s.oldReads = append(s.oldReads, int32(i))
			}
		}
	}
	sortBy := func(all []int32, key func(*op) int64) {
		slices.SortStableFunc(all, func(a, b int32) int {
			return cmp.Compare(key(&l.ops[a]), key(&l.ops[b]))
		})
	}
	sortBy(s.lost, func(o *op) int64 { return o.call })
	sortBy(s.byRevision, func(o *op) int64 { return o.revision })
	sortBy(s.oldReads, func(o *op) int64 { return o.old })
	s.first = slices.Clone(s.byRevision)
	for i := len(s.first) - 2; i >= 0; i-- {
		if l.ops[s.first[i+1]].ret < l.ops[s.first[i]].ret {
			s.first[i] = s.first[i+1]
		}
	}
	for i := range l.seen {
		s.witnesses = append(s.witnesses, int32(i))
		s.last = max(s.last, l.seen[i].revision)
	}
	slices.SortFunc(s.witnesses, func(a, b int32) int {
		return cmp.Compare(l.seen[a].revision, l.seen[b].revision)
	})
	return s
}

// from returns the position in byRevision of the first operation that saw a revision or a later
// one.
func (s *search) from(revision int64) int {
	at, _ := slices.BinarySearchFunc(s.byRevision, revision, func(i int32, r int64) int {
		return cmp.Compare(s.ops[i].revision, r)
	})
	return at
}

// at returns the operations that saw a revision.
func (s *search) at(revision int64) []int32 {
	return s.byRevision[s.from(revision):s.from(revision+1)]
}

// earliest returns the operation that ended first among those that saw a revision or a later one,
// or -1 if there is none.
func (s *search) earliest(revision int64) int32 {
	if at := s.from(revision); at < len(s.first) {
		return s.first[at]
	}
	return -1
}

// endOf returns when operation i ended, or the maximum time if i is -1.
func (s *search) endOf(i int32) int64 {
	if i < 0 {
		return math.MaxInt64
	}
	return s.ops[i].ret
}

// run reports whether there is an order. If not, s.problem says why.
func (s *search) run(ctx context.Context) (bool, error) {
	seen := s.last
	if len(s.byRevision) > 0 {
		seen = s.ops[s.byRevision[0]].revision
	}
	ok := s.observe()
	for {
		if s.steps&1023 == 0 && ctx.Err() != nil {
			return false, errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		if s.steps++; s.steps > int64(limit.RevisionSteps.Value()) {
			return false, errTooManyOrders
		}
		if ok && s.revision >= s.last {
			return true, nil
		}
		if ok {
			ok = s.advance()
		}
		for !ok {
			if len(s.levels) == 0 {
				if s.problem.class == class.SkippedRevision && s.problem.revision <= seen && seen > 1 {
					return false, errNotEmpty
				}
				return false, nil
			}
			ok = s.retreat()
		}
	}
}

// advance creates the next revision.
func (s *search) advance() bool {
	l := level{changes: len(s.changes)}
	l.others = s.candidates(s.revision + 1)
	if len(l.others) > 1 {
		l.chosen = true
		l.key = [3]uint64{uint64(s.revision), s.hash[0], s.hash[1]}
		if s.deadEnds[l.key] {
			return false
		}
	}
	s.levels = append(s.levels, l)
	return s.next()
}

// retreat undoes the last change and tries the next candidate for it.
func (s *search) retreat() bool {
	s.revision--
	s.release()
	return s.next()
}

// next applies the first candidate of the last level that fits. If none fits, it removes the level.
func (s *search) next() bool {
	l := &s.levels[len(s.levels)-1]
	for len(l.others) > 0 {
		l.by, l.others = l.others[0], l.others[1:]
		if s.take(l.by) {
			s.revision++
			if s.observe() {
				return true
			}
			s.revision--
		}
		s.release()
	}
	if l.chosen {
		s.deadEnds[l.key] = true
	}
	s.levels = s.levels[:len(s.levels)-1]
	return false
}

// take applies the operation that makes the next revision.
func (s *search) take(i int32) bool {
	o := &s.ops[i]
	s.steps++
	s.placed[i] = true
	s.mark(i)
	changed, w := s.apply(o)
	if o.lost && o.revokes != 0 {
		s.ended[o.revokes] = true
	}
	if w.what != noDiff || !changed {
		s.reportMismatch(o, w, changed)
		return false
	}
	if o.lost {
		return s.fits()
	}
	if early := s.earliest(s.revision + 1); s.endOf(early) < o.call {
		s.reportOutdated(&s.ops[early], o)
		return false
	}
	return true
}

// release undoes take.
func (s *search) release() {
	l := &s.levels[len(s.levels)-1]
	if !s.placed[l.by] {
		return
	}
	s.placed[l.by] = false
	s.mark(l.by)
	if o := &s.ops[l.by]; o.lost && o.revokes != 0 {
		delete(s.ended, o.revokes)
	}
	s.undo(l.changes)
}

// mark toggles in the hash whether an operation took effect. An operation that is conditional on a
// revision cannot take effect twice, so the hash does not need it.
func (s *search) mark(i int32) {
	o := &s.ops[i]
	if o.lost && !slices.ContainsFunc(o.conditions, func(c condition) bool { return c.revision > 0 }) {
		toggle(s.store, i)
	}
}

// fits reports whether all observations of the new revision match the store.
func (s *search) fits() bool {
	for _, n := range s.seenAt(s.revision + 1) {
		observed := &s.seen[n]
		if now := s.cells[observed.key]; observed.value == deletedValue && now.revision != 0 ||
			observed.value != deletedValue && !now.is(observed, observed.value == empty) {
			return false
		}
	}
	return true
}

// seenAt returns the observed pairs with the given revision.
func (s *search) seenAt(revision int64) []int32 {
	find := func(r int64) int {
		at, _ := slices.BinarySearchFunc(s.witnesses, r, func(n int32, r int64) int {
			return cmp.Compare(s.seen[n].revision, r)
		})
		return at
	}
	return s.witnesses[find(revision):find(revision+1)]
}

// candidates returns the operations that could have created a revision.
func (s *search) candidates(revision int64) (all []int32) {
	for _, i := range s.at(revision) {
		o := &s.ops[i]
		if o.changed() {
			return []int32{i}
		}
		if o.writes() {
			all = append(all, i)
		}
	}
	limit := s.endOf(s.earliest(revision))
	seen := s.seenAt(revision)
	same := map[string]bool{} // identical requests are interchangeable
	for _, i := range s.lost {
		o := &s.ops[i]
		if o.call > limit {
			break
		}
		if s.placed[i] || same[o.text] || !s.canChange(o, revision, seen) {
			continue
		}
		same[o.text] = true
		all = append(all, i)
	}
	if len(all) == 0 {
		s.reportSkipped(revision)
	}
	return all
}

// canChange reports whether an unanswered operation could change the store now and produce the
// observed pairs. revision is the revision that it would create.
func (s *search) canChange(o *op, revision int64, seen []int32) bool {
	failed := false
	for _, c := range o.conditions {
		failed = failed || !c.holds(s.cells[c.key])
	}
	steps := o.taken(failed)
	for _, n := range seen {
		observed := &s.seen[n]
		if observed.value != deletedValue && observed.value != empty &&
			!slices.ContainsFunc(steps, func(t step) bool {
				return t.kind == stepPut && t.key == observed.key && t.value == observed.value
			}) {
			return false
		}
	}
	changes := o.revokes != 0
	for _, t := range steps {
		if t.kind == stepPut {
			if at, known := s.writtenAt[[2]string{t.key, t.value}]; known && at != revision {
				return false
			}
		}
		changes = changes || t.kind == stepPut || t.kind == stepDelete && s.cells[t.key].revision != 0
	}
	return changes
}

// observe compares the operations that changed nothing with the store at its revision.
func (s *search) observe() bool {
	by := int32(-1)
	if len(s.levels) > 0 {
		by = s.levels[len(s.levels)-1].by
	}
	before := len(s.changes)
	later := s.earliest(s.revision + 1)
	for _, i := range s.at(s.revision) {
		o := &s.ops[i]
		if i == by {
			continue
		}
		s.steps++
		if s.endOf(later) < o.call {
			s.reportOutdated(&s.ops[later], o)
			return false
		}
		if o.old > s.revision {
			s.report(s.revision, class.AnswerFromFuture, []int32{o.id},
				"an error", "%s as of revision %d succeeded, although the store was only at revision %d.",
				o.name(), o.old, s.revision)
			return false
		}
		if o.old != 0 {
			continue
		}
		changed, w := s.apply(o)
		s.undo(before)
		if w.what != noDiff || changed {
			s.reportMismatch(o, w, changed)
			return false
		}
	}
	at, _ := slices.BinarySearchFunc(s.oldReads, s.revision, func(i int32, r int64) int {
		return cmp.Compare(s.ops[i].old, r)
	})
	for _, i := range s.oldReads[at:] {
		o := &s.ops[i]
		if o.old != s.revision {
			break
		}
		if _, w := s.apply(o); w.what != noDiff {
			s.reportMismatch(o, w, false)
			return false
		}
	}
	return true
}

// writtenAt returns the revisions of observed values that only one operation writes.
func writtenAt(l *log) map[[2]string]int64 {
	writers := map[[2]string]int{}
	for i := range l.ops {
		for _, steps := range l.ops[i].steps {
			for _, t := range steps {
				if t.kind == stepPut {
					writers[[2]string{t.key, t.value}]++
				}
			}
		}
	}
	at := map[[2]string]int64{}
	for _, p := range l.seen {
		if what := [2]string{p.key, p.value}; writers[what] == 1 && p.value != empty {
			at[what] = p.revision
		}
	}
	return at
}
