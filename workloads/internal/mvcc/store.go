package mvcc

import (
	"hash/maphash"
	"slices"
)

// op is a request that takes effect atomically.
type op struct {
	id           int32 // the index of its call
	call, ret    int64 // the times of its invocation and its completion
	revision     int64 // the store's revision in the response
	readRevision int64 // the revision that a read asks for; 0 for the latest
	// indeterminate is set if there is no response: the request takes effect at any time after call,
	// or never.
	indeterminate    bool
	revisionOnly     bool // only the revision of the response is known
	conditionsFailed bool // the response says that the conditions did not hold
	conditions       []condition
	steps            [2][]step // the steps if the conditions hold, and the steps if they do not
	results          []result
	revokedLease     int64  // the lease that it revokes
	text             string // the JSON of an indeterminate request, to recognize identical requests
}

// condition compares the version of a key, if version is positive, or else its mod revision.
type condition struct {
	key               string
	revision, version int64
}

// holds reports whether the condition is true for the given content of its key.
func (c *condition) holds(content cell) bool {
	if c.version > 0 {
		return content.version == c.version
	}
	return content.revision == c.revision
}

type stepKind uint8

const (
	stepRange stepKind = iota
	stepPut
	stepDelete
)

// step is a step of a transaction. A read covers the keys in [key, end); an empty end is unbounded.
type step struct {
	kind            stepKind
	keysOnly        bool
	key, end, value string
	lease, limit    int64
}

// result is the response to one step.
type result struct {
	found          []int32 // indexes into decodedHistory.observed
	count, deleted int64
}

// deletedValue stands for the value of a deleted key. omittedValue is the value in keys-only
// responses.
const deletedValue, omittedValue = "", `""`

// pair is a key and its content, as given in a response.
type pair struct {
	key, value        string
	revision, version int64
}

// canWrite reports whether an operation can change the store.
func (o *op) canWrite() bool {
	isWrite := func(s step) bool { return s.kind != stepRange }
	return o.revokedLease != 0 || slices.ContainsFunc(o.steps[0], isWrite) ||
		slices.ContainsFunc(o.steps[1], isWrite)
}

// branch returns the steps that are executed, given whether the conditions failed.
func (o *op) branch(failed bool) []step {
	if failed {
		return o.steps[1]
	}
	return o.steps[0]
}

// reportsChange reports whether the response says that the operation has changed the store.
func (o *op) reportsChange() bool {
	if o.indeterminate || o.revisionOnly {
		return false
	}
	for i, s := range o.branch(o.conditionsFailed) {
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
	key           string
	before, after cell
}

// store is the state of etcd, with all changes that led to it.
type store struct {
	*decodedHistory
	revision      int64
	cells         map[string]cell // by key
	liveKeys      []string        // the keys that hold something, in order
	changes       []change
	revokedLeases map[int64]bool // leases revoked without a response
	// hash covers cells and the unanswered operations that took effect.
	hash  [2]uint64
	seeds [2]maphash.Seed
}

func newStore(d *decodedHistory) *store {
	return &store{decodedHistory: d, revision: 1, cells: map[string]cell{},
		revokedLeases: map[int64]bool{},
		seeds:         [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}}
}

// set changes a key and records the change.
func (s *store) set(key string, content cell) {
	s.changes = append(s.changes, change{key, s.cells[key], content})
	s.put(key, content)
}

// put changes a key, and updates liveKeys and the hash, without recording the change.
func (s *store) put(key string, content cell) {
	old := s.cells[key]
	s.cells[key] = content
	at, _ := slices.BinarySearch(s.liveKeys, key)
	switch {
	case old.revision == 0 && content.revision != 0:
		s.liveKeys = slices.Insert(s.liveKeys, at, key)
	case old.revision != 0 && content.revision == 0:
		s.liveKeys = slices.Delete(s.liveKeys, at, at+1)
	}
	toggleHash(s, change{key: key, after: old})
	toggleHash(s, change{key: key, after: content})
}

// toggleHash adds x to the hash or removes it.
func toggleHash[T comparable](s *store, x T) {
	for i, seed := range s.seeds {
		s.hash[i] ^= maphash.Comparable(seed, x)
	}
}

// undo reverts all changes except the first n.
func (s *store) undo(n int) {
	for len(s.changes) > n {
		last := s.changes[len(s.changes)-1]
		s.changes = s.changes[:len(s.changes)-1]
		s.put(last.key, last.before)
	}
}

// hasLease reports whether a lease exists when the next change is made.
func (s *store) hasLease(id int64) bool {
	granted, known := s.grants[id]
	revoked, isRevoked := s.revokes[id]
	return known && granted <= s.revision && (!isRevoked || revoked > s.revision) &&
		!s.revokedLeases[id]
}

// mismatch describes how a response differs from the store. key is "" if no single key is involved.
type mismatch struct {
	kind     difference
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

// apply executes an operation and compares the response. Changed keys get the next revision, but
// the caller must increment s.revision. The caller undoes the changes if it does not want them.
func (s *store) apply(o *op) (changed bool, diff mismatch) {
	changesBefore := len(s.changes)
	if o.revokedLease != 0 {
		for _, key := range slices.Clone(s.liveKeys) {
			if s.cells[key].lease == o.revokedLease {
				s.set(key, cell{})
			}
		}
		return len(s.changes) > changesBefore, mismatch{}
	}
	answered := !o.indeterminate && !o.revisionOnly
	failed, decidingKey := false, "" // the key of the last condition evaluated
	for _, c := range o.conditions {
		decidingKey = c.key
		if !c.holds(s.cells[c.key]) {
			failed = true
			break
		}
	}
	if answered && failed != o.conditionsFailed {
		return false, mismatch{kind: branchDiff, key: decidingKey}
	}
	if answered && len(o.results) > len(o.branch(failed)) {
		return false, mismatch{kind: countDiff}
	}
	for i, t := range o.branch(failed) {
		var r result
		if i < len(o.results) {
			r = o.results[i]
		}
		diff := mismatch{}
		switch t.kind {
		case stepPut:
			if t.lease != 0 && !s.hasLease(t.lease) {
				continue
			}
			s.set(t.key, cell{t.value, s.revision + 1, s.cells[t.key].version + 1, t.lease})
		case stepDelete:
			deleted := int64(0)
			if s.cells[t.key].revision != 0 {
				deleted = 1
				s.set(t.key, cell{})
			}
			if r.deleted != deleted {
				diff = mismatch{kind: countDiff, key: t.key}
			}
		default:
			diff = s.compare(&t, &r)
		}
		if answered && diff.kind != noDiff {
			return false, diff
		}
	}
	return len(s.changes) > changesBefore, mismatch{}
}

// compare compares the result of a range read with the store.
func (s *store) compare(t *step, r *result) mismatch {
	from, _ := slices.BinarySearch(s.liveKeys, t.key)
	to, _ := slices.BinarySearch(s.liveKeys, t.end)
	if t.end == "" {
		to = len(s.liveKeys)
	}
	keys := s.liveKeys[from:max(from, to)]
	count := len(keys)
	if t.limit > 0 && int64(count) > t.limit {
		keys = keys[:t.limit]
	}
	for i, n := range r.found {
		observed := &s.observed[n]
		if i >= len(keys) || observed.key < keys[i] {
			return mismatch{contentDiff, observed.key, observed}
		}
		if observed.key != keys[i] {
			return mismatch{contentDiff, keys[i], nil}
		}
		if !s.cells[observed.key].matches(observed, t.keysOnly) {
			return mismatch{contentDiff, observed.key, observed}
		}
	}
	if len(r.found) < len(keys) {
		return mismatch{contentDiff, keys[len(r.found)], nil}
	}
	if r.count != int64(count) && (r.count != 0 || len(r.found) == 0) {
		return mismatch{kind: countDiff}
	}
	return mismatch{}
}

// matches reports whether a cell matches an observed pair. Events and old files have no version.
func (c cell) matches(observed *pair, keysOnly bool) bool {
	return c.revision == observed.revision &&
		(observed.version == 0 || c.version == observed.version) &&
		(keysOnly || c.value == observed.value)
}
