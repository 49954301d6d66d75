package mvcc

import (
	"hash/maphash"
	"slices"
)

// op is a request that takes effect at one moment.
type op struct {
	id        int32 // of its call
	call, ret int64
	revision  int64 // of the store when it was answered
	old       int64 // the revision that a read asks for; 0 for the latest
	// lost is set if there is no answer: the request takes effect at any time after call, or never.
	// silent is set if only the revision is known.
	lost, silent, failed bool
	conditions           []condition
	steps                [2][]step // if the conditions hold, and if not
	results              []result
	revokes              int64  // the lease that it revokes
	text                 string // of a lost request
}

type condition struct {
	key               string
	revision, version int64
}

// holds reports whether the condition is true when its key has the content now.
func (c *condition) holds(now cell) bool {
	if c.version > 0 {
		return now.version == c.version
	}
	return now.revision == c.revision
}

type kind uint8

const (
	stepRange kind = iota
	stepPut
	stepDelete
)

// step is a step of a transaction. A read covers the keys in [key, end); an empty end is unbounded.
type step struct {
	kind            kind
	keysOnly        bool
	key, end, value string
	lease, limit    int64
}

type result struct {
	found          []int32 // numbers of pairs
	count, deleted int64
}

// deletedValue stands for the value of a deleted key. empty is the value in keys-only answers.
const deletedValue, empty = "", `""`

// pair is a key and its content, as given in an answer.
type pair struct {
	key, value        string
	revision, version int64
}

// writes reports whether an operation can change the store.
func (o *op) writes() bool {
	isWrite := func(s step) bool { return s.kind != stepRange }
	return o.revokes != 0 || slices.ContainsFunc(o.steps[0], isWrite) ||
		slices.ContainsFunc(o.steps[1], isWrite)
}

// taken returns the steps that were executed.
func (o *op) taken(failed bool) []step {
	if failed {
		return o.steps[1]
	}
	return o.steps[0]
}

// changed reports whether the answer says that the operation has changed the store.
func (o *op) changed() bool {
	if o.lost || o.silent {
		return false
	}
	for i, s := range o.taken(o.failed) {
		if s.kind == stepPut && s.lease == 0 ||
			s.kind == stepDelete && i < len(o.results) && o.results[i].deleted > 0 {
			return true
		}
	}
	return false
}

// cell is the content of a key. The zero cell is an absent key.
type cell struct {
	value                    string
	revision, version, lease int64
}

// change is a change of a key.
type change struct {
	key      string
	old, now cell
}

// store is the state of etcd, with all changes that led to it.
type store struct {
	*log
	revision int64
	cells    map[string]cell // by key
	live     []string        // the keys that hold something, in order
	changes  []change
	ended    map[int64]bool // leases revoked without a response
	// hash covers cells and the unanswered operations that took effect.
	hash  [2]uint64
	seeds [2]maphash.Seed
}

func newStore(l *log) *store {
	return &store{log: l, revision: 1, cells: map[string]cell{}, ended: map[int64]bool{},
		seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}}
}

// set changes a key and records the change.
func (s *store) set(key string, now cell) {
	s.changes = append(s.changes, change{key, s.cells[key], now})
	s.put(key, now)
}

func (s *store) put(key string, now cell) {
	old := s.cells[key]
	s.cells[key] = now
	at, _ := slices.BinarySearch(s.live, key)
	switch {
	case old.revision == 0 && now.revision != 0:
		s.live = slices.Insert(s.live, at, key)
	case old.revision != 0 && now.revision == 0:
		s.live = slices.Delete(s.live, at, at+1)
	}
	toggle(s, change{key: key, now: old})
	toggle(s, change{key: key, now: now})
}

// toggle adds x to the hash or removes it.
func toggle[T comparable](s *store, x T) {
	for i, seed := range s.seeds {
		s.hash[i] ^= maphash.Comparable(seed, x)
	}
}

// undo reverts all changes except the first n.
func (s *store) undo(n int) {
	for len(s.changes) > n {
		last := s.changes[len(s.changes)-1]
		s.changes = s.changes[:len(s.changes)-1]
		s.put(last.key, last.old)
	}
}

// hasLease reports whether a lease exists when the next change is made.
func (s *store) hasLease(id int64) bool {
	granted, known := s.grants[id]
	revoked, over := s.revokes[id]
	return known && granted <= s.revision && (!over || revoked > s.revision) && !s.ended[id]
}

// mismatch describes how an answer differs from the store. key is "" if no single key is involved.
type mismatch struct {
	what     difference
	key      string
	observed *pair
}

type difference uint8

const (
	noDiff      difference = iota
	branchDiff             // the conditions lead to the other steps
	contentDiff            // a key holds something else
	countDiff              // more or fewer keys were found or deleted
)

// apply executes an operation and compares the answer. A change increments the revision. The caller
// undoes the changes if it does not want them.
func (s *store) apply(o *op) (changed bool, w mismatch) {
	before := len(s.changes)
	if o.revokes != 0 {
		for _, key := range slices.Clone(s.live) {
			if s.cells[key].lease == o.revokes {
				s.set(key, cell{})
			}
		}
		return len(s.changes) > before, mismatch{}
	}
	answered := !o.lost && !o.silent
	failed, on := false, "" // the key that decides
	for _, c := range o.conditions {
		if on = c.key; !c.holds(s.cells[c.key]) {
			failed = true
			break
		}
	}
	if answered && failed != o.failed {
		return false, mismatch{what: branchDiff, key: on}
	}
	if answered && len(o.results) > len(o.taken(failed)) {
		return false, mismatch{what: countDiff}
	}
	for i, t := range o.taken(failed) {
		var r result
		if i < len(o.results) {
			r = o.results[i]
		}
		w := mismatch{}
		switch t.kind {
		case stepPut:
			if t.lease != 0 && !s.hasLease(t.lease) {
				continue
			}
			s.set(t.key, cell{t.value, s.revision + 1, s.cells[t.key].version + 1, t.lease})
		case stepDelete:
			there := int64(0)
			if s.cells[t.key].revision != 0 {
				there = 1
				s.set(t.key, cell{})
			}
			if r.deleted != there {
				w = mismatch{what: countDiff, key: t.key}
			}
		default:
			w = s.compare(&t, &r)
		}
		if answered && w.what != noDiff {
			return false, w
		}
	}
	return len(s.changes) > before, mismatch{}
}

// compare compares the result of a range read with the store.
func (s *store) compare(t *step, r *result) mismatch {
	from, _ := slices.BinarySearch(s.live, t.key)
	to, _ := slices.BinarySearch(s.live, t.end)
	if t.end == "" {
		to = len(s.live)
	}
	there := s.live[from:max(from, to)]
	count := len(there)
	if t.limit > 0 && int64(count) > t.limit {
		there = there[:t.limit]
	}
	for i, n := range r.found {
		observed := &s.seen[n]
		if i >= len(there) || observed.key < there[i] {
			return mismatch{contentDiff, observed.key, observed}
		}
		if observed.key != there[i] {
			return mismatch{contentDiff, there[i], nil}
		}
		if !s.cells[observed.key].is(observed, t.keysOnly) {
			return mismatch{contentDiff, observed.key, observed}
		}
	}
	if len(r.found) < len(there) {
		return mismatch{contentDiff, there[len(r.found)], nil}
	}
	if r.count != int64(count) && (r.count != 0 || len(r.found) == 0) {
		return mismatch{what: countDiff}
	}
	return mismatch{}
}

// is reports whether a cell matches an observed pair. Events and old files have no version.
func (c cell) is(observed *pair, keysOnly bool) bool {
	return c.revision == observed.revision &&
		(observed.version == 0 || c.version == observed.version) &&
		(keysOnly || c.value == observed.value)
}
