package mvcc

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// search finds the order of all operations. The revisions determine most of it: a change comes
// first among the operations that saw its revision. If no response accounts for a change, an
// unanswered operation must have made it; if there are several candidates, each is tried in turn.
type search struct {
	*store
	byRevision      []int32 // the operations with a response, sorted by revision
	firstToEnd      []int32 // for each suffix of byRevision, the operation that ended first
	oldReads        []int32 // reads of old revisions, by the revision that they ask for
	pairsByRevision []int32 // indexes into observed, sorted by revision
	indeterminate   []int32 // unanswered operations, sorted by call time
	// writtenAt is the revision at which a key was seen to hold a value that only one operation
	// writes.
	writtenAt   map[[2]string]int64
	maxRevision int64              // the highest observed revision
	placed      []bool             // by operation, whether it created one of the levels
	levels      []level            // the search stack; levels[i] created revision i+2
	deadEnds    map[[3]uint64]bool // the stateKey of each level whose candidates all failed
	steps       int64              // the work so far, which is limited
	problem     problem
}

// level is an entry of the search stack: the choice of the operation that created one revision.
type level struct {
	firstChange int       // the number of earlier changes
	creator     int32     // the operation that is being tried
	untried     []int32   // the remaining candidates
	hadChoice   bool      // whether there were several candidates
	stateKey    [3]uint64 // the revision and the hash of the store before the choice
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

func newSearch(d *decodedHistory) *search {
	s := &search{store: newStore(d), placed: make([]bool, len(d.ops)),
		deadEnds: map[[3]uint64]bool{}, writtenAt: writtenAt(d)}
	for i := range d.ops {
		switch o := &d.ops[i]; {
		case o.indeterminate:
			s.indeterminate = append(s.indeterminate, int32(i))
		default:
			s.byRevision = append(s.byRevision, int32(i))
			s.maxRevision = max(s.maxRevision, o.revision)
			if o.readRevision != 0 {
				s.oldReads = append(s.oldReads, int32(i))
			}
		}
	}
	sortBy := func(all []int32, key func(*op) int64) {
		slices.SortStableFunc(all, func(a, b int32) int {
			return cmp.Compare(key(&d.ops[a]), key(&d.ops[b]))
		})
	}
	sortBy(s.indeterminate, func(o *op) int64 { return o.call })
	sortBy(s.byRevision, func(o *op) int64 { return o.revision })
	sortBy(s.oldReads, func(o *op) int64 { return o.readRevision })
	s.firstToEnd = slices.Clone(s.byRevision)
	for i := len(s.firstToEnd) - 2; i >= 0; i-- {
		if d.ops[s.firstToEnd[i+1]].ret < d.ops[s.firstToEnd[i]].ret {
			s.firstToEnd[i] = s.firstToEnd[i+1]
		}
	}
	for i := range d.observed {
		s.pairsByRevision = append(s.pairsByRevision, int32(i))
		s.maxRevision = max(s.maxRevision, d.observed[i].revision)
	}
	slices.SortFunc(s.pairsByRevision, func(a, b int32) int {
		return cmp.Compare(d.observed[a].revision, d.observed[b].revision)
	})
	return s
}

// positionOf returns the position in byRevision of the first operation that saw a revision or a
// later one.
func (s *search) positionOf(revision int64) int {
	at, _ := slices.BinarySearchFunc(s.byRevision, revision, func(i int32, r int64) int {
		return cmp.Compare(s.ops[i].revision, r)
	})
	return at
}

// opsAt returns the operations that saw a revision.
func (s *search) opsAt(revision int64) []int32 {
	return s.byRevision[s.positionOf(revision):s.positionOf(revision+1)]
}

// earliest returns the operation that ended first among those that saw a revision or a later one,
// or -1 if there is none.
func (s *search) earliest(revision int64) int32 {
	if at := s.positionOf(revision); at < len(s.firstToEnd) {
		return s.firstToEnd[at]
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
	lowestSeen := s.maxRevision
	if len(s.byRevision) > 0 {
		lowestSeen = s.ops[s.byRevision[0]].revision
	}
	ok := s.checkReads()
	for {
		if s.steps&1023 == 0 && ctx.Err() != nil {
			return false, errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		if s.steps++; s.steps > int64(limit.RevisionSteps.Value()) {
			return false, errTooManyOrders
		}
		if ok && s.revision >= s.maxRevision {
			return true, nil
		}
		if ok {
			ok = s.advance()
		}
		for !ok {
			if len(s.levels) == 0 {
				if s.problem.class == class.SkippedRevision && s.problem.revision <= lowestSeen &&
					lowestSeen > 1 {
					return false, errNotEmpty
				}
				return false, nil
			}
			ok = s.backtrack()
		}
	}
}

// advance creates the next revision. It reports whether any candidate fits.
func (s *search) advance() bool {
	l := level{firstChange: len(s.changes)}
	l.untried = s.candidates(s.revision + 1)
	if len(l.untried) > 1 {
		l.hadChoice = true
		l.stateKey = [3]uint64{uint64(s.revision), s.hash[0], s.hash[1]}
		if s.deadEnds[l.stateKey] {
			return false
		}
	}
	s.levels = append(s.levels, l)
	return s.tryCandidates()
}

// backtrack undoes the last change and tries the next candidate for it. It reports whether any
// candidate fits.
func (s *search) backtrack() bool {
	s.revision--
	s.unplace()
	return s.tryCandidates()
}

// tryCandidates applies the first candidate of the last level that fits. If none fits, it removes
// the level.
func (s *search) tryCandidates() bool {
	l := &s.levels[len(s.levels)-1]
	for len(l.untried) > 0 {
		l.creator, l.untried = l.untried[0], l.untried[1:]
		if s.place(l.creator) {
			s.revision++
			if s.checkReads() {
				return true
			}
			s.revision--
		}
		s.unplace()
	}
	if l.hadChoice {
		s.deadEnds[l.stateKey] = true
	}
	s.levels = s.levels[:len(s.levels)-1]
	return false
}

// place applies operation i as the creator of the next revision, and reports whether that agrees
// with the history. If not, the caller must call unplace.
func (s *search) place(i int32) bool {
	o := &s.ops[i]
	s.steps++
	s.placed[i] = true
	s.togglePlaced(i)
	changed, diff := s.apply(o)
	if o.indeterminate && o.revokedLease != 0 {
		s.revokedLeases[o.revokedLease] = true
	}
	if diff.kind != noDiff || !changed {
		s.reportMismatch(o, diff, changed)
		return false
	}
	if o.indeterminate {
		return s.matchesObserved()
	}
	if early := s.earliest(s.revision + 1); s.endOf(early) < o.call {
		s.reportOutdated(&s.ops[early], o)
		return false
	}
	return true
}

// unplace undoes place for the last level.
func (s *search) unplace() {
	l := &s.levels[len(s.levels)-1]
	if !s.placed[l.creator] {
		return
	}
	s.placed[l.creator] = false
	s.togglePlaced(l.creator)
	if o := &s.ops[l.creator]; o.indeterminate && o.revokedLease != 0 {
		delete(s.revokedLeases, o.revokedLease)
	}
	s.undo(l.firstChange)
}

// togglePlaced adds operation i to the hash of the state, or removes it. The hash covers only
// operations without a response. An operation that is conditional on a revision cannot take effect
// twice, so the hash does not need it.
func (s *search) togglePlaced(i int32) {
	o := &s.ops[i]
	if o.indeterminate && !slices.ContainsFunc(o.conditions,
		func(c condition) bool { return c.revision > 0 }) {
		toggleHash(s.store, i)
	}
}

// matchesObserved reports whether all observations of the new revision match the store.
func (s *search) matchesObserved() bool {
	for _, n := range s.seenAt(s.revision + 1) {
		observed := &s.observed[n]
		if content := s.cells[observed.key]; observed.value == deletedValue && content.revision != 0 ||
			observed.value != deletedValue && !content.matches(observed, observed.value == omittedValue) {
			return false
		}
	}
	return true
}

// seenAt returns the observed pairs with the given revision.
func (s *search) seenAt(revision int64) []int32 {
	find := func(r int64) int {
		at, _ := slices.BinarySearchFunc(s.pairsByRevision, r, func(n int32, r int64) int {
			return cmp.Compare(s.observed[n].revision, r)
		})
		return at
	}
	return s.pairsByRevision[find(revision):find(revision+1)]
}

// candidates returns the operations that could have created a revision.
func (s *search) candidates(revision int64) (all []int32) {
	for _, i := range s.opsAt(revision) {
		o := &s.ops[i]
		if o.reportsChange() {
			return []int32{i}
		}
		if o.canWrite() {
			all = append(all, i)
		}
	}
	limit := s.endOf(s.earliest(revision))
	pairs := s.seenAt(revision)
	listed := map[string]bool{} // identical requests are interchangeable
	for _, i := range s.indeterminate {
		o := &s.ops[i]
		if o.call > limit {
			break
		}
		if s.placed[i] || listed[o.text] || !s.canChange(o, revision, pairs) {
			continue
		}
		listed[o.text] = true
		all = append(all, i)
	}
	if len(all) == 0 {
		s.reportSkipped(revision)
	}
	return all
}

// canChange reports whether an unanswered operation could change the store now and produce the
// observed pairs. revision is the revision that it would create.
func (s *search) canChange(o *op, revision int64, pairs []int32) bool {
	failed := false
	for _, c := range o.conditions {
		failed = failed || !c.holds(s.cells[c.key])
	}
	steps := o.branch(failed)
	for _, n := range pairs {
		observed := &s.observed[n]
		if observed.value != deletedValue && observed.value != omittedValue &&
			!slices.ContainsFunc(steps, func(t step) bool {
				return t.kind == stepPut && t.key == observed.key && t.value == observed.value
			}) {
			return false
		}
	}
	changes := o.revokedLease != 0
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

// checkReads reports whether the operations that saw the current revision without creating it agree
// with the store.
func (s *search) checkReads() bool {
	creator := int32(-1)
	if len(s.levels) > 0 {
		creator = s.levels[len(s.levels)-1].creator
	}
	changesBefore := len(s.changes)
	later := s.earliest(s.revision + 1)
	for _, i := range s.opsAt(s.revision) {
		o := &s.ops[i]
		if i == creator {
			continue
		}
		s.steps++
		if s.endOf(later) < o.call {
			s.reportOutdated(&s.ops[later], o)
			return false
		}
		if o.readRevision > s.revision {
			s.report(s.revision, class.AnswerFromFuture, []int32{o.id},
				"an error", "%s as of revision %d succeeded, although the store was only at revision %d.",
				o.name(), o.readRevision, s.revision)
			return false
		}
		if o.readRevision != 0 {
			continue
		}
		changed, diff := s.apply(o)
		s.undo(changesBefore)
		if diff.kind != noDiff || changed {
			s.reportMismatch(o, diff, changed)
			return false
		}
	}
	at, _ := slices.BinarySearchFunc(s.oldReads, s.revision, func(i int32, r int64) int {
		return cmp.Compare(s.ops[i].readRevision, r)
	})
	for _, i := range s.oldReads[at:] {
		o := &s.ops[i]
		if o.readRevision != s.revision {
			break
		}
		if _, diff := s.apply(o); diff.kind != noDiff {
			s.reportMismatch(o, diff, false)
			return false
		}
	}
	return true
}

// writtenAt returns the revisions of observed values that only one operation writes.
func writtenAt(d *decodedHistory) map[[2]string]int64 {
	writers := map[[2]string]int{}
	for i := range d.ops {
		for _, steps := range d.ops[i].steps {
			for _, t := range steps {
				if t.kind == stepPut {
					writers[[2]string{t.key, t.value}]++
				}
			}
		}
	}
	at := map[[2]string]int64{}
	for _, p := range d.observed {
		if what := [2]string{p.key, p.value}; writers[what] == 1 && p.value != omittedValue {
			at[what] = p.revision
		}
	}
	return at
}
