package workloads

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Unlike writes, the deletes of a key all look the same. A delete without a response takes effect
// at most once, so this file gives each removal of a key a delete of its own.

// removal is a removal of a key that no acknowledged delete accounts for. Either a watcher saw it,
// or only reads show it.
type removal struct {
	versions versionRange   // its version is in this range
	reads    []*watchResult // the reads that need it; nil if a watcher saw it
}

// versionRange includes both ends.
type versionRange struct{ first, last uint64 }

// assignDeletes gives the removals of each key, oldest first, to its unanswered deletes in the
// order in which they began. If that fails, so does any other assignment. It returns the lowest
// possible version of each removal that no watcher saw.
func (ev *watchEvaluation) assignDeletes() (unseen []uint64) {
	removals := ev.seenRemovals()
	ev.addUnseenRemovals(removals)
	for _, key := range slices.Sorted(maps.Keys(removals)) {
		deletes := slices.DeleteFunc(slices.Clone(ev.byKey[key]), func(w *keyWrite) bool {
			return !w.isDelete() || w.version > 0
		})
		slices.SortStableFunc(removals[key], func(a, b *removal) int {
			return cmp.Compare(a.versions.last, b.versions.last)
		})
		for _, r := range removals[key] {
			if !ev.assign(r, deletes) {
				continue
			}
			deletes = deletes[1:]
			if r.reads != nil {
				unseen = append(unseen, r.versions.first)
			}
		}
	}
	return unseen
}

// assign reports whether the first of the deletes can have caused r, and records that it did.
func (ev *watchEvaluation) assign(r *removal, deletes []*keyWrite) (assigned bool) {
	hasBegun := func(res *watchResult) bool { return len(deletes) > 0 && deletes[0].From <= res.To }
	if r.reads != nil {
		for _, res := range r.reads {
			res.followsUnseenDelete = hasBegun(res) // otherwise checkRead reports it
		}
		return slices.ContainsFunc(r.reads, hasBegun)
	}
	e, res := ev.byVersion[r.versions.last], ev.firstSeenBy[r.versions.last]
	if !hasBegun(res) {
		ev.report(class.Phantom, res, e.key, "no such change",
			"%s saw a %s, although no client had made that change.\nIt was version %d. A delete "+
				"without a response takes effect at most once, and earlier events account for all of them.",
			res.subject(), e.describe(), e.version)
		return false
	}
	deletes[0].version = e.version
	return true
}

// seenRemovals returns the removals that watchers saw, by key.
func (ev *watchEvaluation) seenRemovals() map[string][]*removal {
	removals := map[string][]*removal{}
	for v, e := range ev.byVersion {
		if e.isAbsent() && ev.causeOf(e).version != v {
			removals[e.key] = append(removals[e.key], &removal{versions: versionRange{v, v}})
		}
	}
	return removals
}

// addUnseenRemovals adds the fewest removals that explain the reads of absent keys. Each gets the
// last version that its first read allows, which explains the most later reads.
func (ev *watchEvaluation) addUnseenRemovals(removals map[string][]*removal) {
	needs := ev.neededRemovals(removals)
	slices.SortStableFunc(needs, func(a, b *removal) int {
		return cmp.Compare(a.versions.last, b.versions.last)
	})
	latest := map[string]*removal{} // by key
	for _, need := range needs {
		key := need.reads[0].Events[0].key
		if r := latest[key]; r != nil && r.versions.last >= need.versions.first {
			r.versions.first = max(r.versions.first, need.versions.first)
			r.reads = append(r.reads, need.reads...)
		} else {
			latest[key], removals[key] = need, append(removals[key], need)
		}
	}
}

// neededRemovals returns a removal for each read of an absent key that only an unseen delete can
// explain. Such a delete needs a version that no other change has, and that no watcher passed.
func (ev *watchEvaluation) neededRemovals(seen map[string][]*removal) (needs []*removal) {
	free := ev.freeVersions()
	for _, res := range ev.reads {
		e, newest := res.Events[0], ev.newestFor(res)
		if !e.isAbsent() || newest == nil || ev.followsDelete(res, newest) {
			continue
		}
		allowed := versionRange{newest.version + 1, ev.lastVersionFor(res)}
		wasSeen := func(r *removal) bool { return allowed.overlaps(r.versions) }
		if slices.ContainsFunc(seen[e.key], wasSeen) {
			continue
		}
		if versions, ok := allowed.narrowTo(free); ok {
			needs = append(needs, &removal{versions, []*watchResult{res}})
		}
	}
	return needs
}

// lastVersionFor returns the highest version of a delete that the absent read res can reflect. The
// delete precedes the changes that began after res, and the values that later reads found.
func (ev *watchEvaluation) lastVersionFor(res *watchResult) uint64 {
	last := cmp.Or(res.At, math.MaxUint64)
	for _, w := range ev.writes {
		if w.version > 0 && w.From > res.To {
			last = min(last, w.version-1)
		}
	}
	for _, later := range ev.reads {
		e := later.Events[0]
		if later.From > res.To && later.At == 0 && e.key == res.Events[0].key && !e.isAbsent() {
			last = min(last, e.version-1)
		}
	}
	return last
}

// freeVersions returns the versions that an unseen change may have, in order.
func (ev *watchEvaluation) freeVersions() (free []versionRange) {
	var taken []versionRange
	for v := range ev.byVersion {
		taken = append(taken, versionRange{v, v})
	}
	for _, res := range ev.watches {
		if len(res.Events) > 0 {
			taken = append(taken, versionRange{res.After + 1, res.lastVersion()})
		}
	}
	slices.SortFunc(taken, func(a, b versionRange) int { return cmp.Compare(a.first, b.first) })
	next := uint64(1)
	for _, r := range taken {
		if r.first > next {
			free = append(free, versionRange{next, r.first - 1})
		}
		next = max(next, r.last+1)
	}
	return append(free, versionRange{next, math.MaxUint64})
}

func (r versionRange) overlaps(other versionRange) bool {
	return max(r.first, other.first) <= min(r.last, other.last)
}

// narrowTo returns the range from the first to the last version of r that is in one of the sorted
// ranges, or false if there is none.
func (r versionRange) narrowTo(ranges []versionRange) (narrowed versionRange, ok bool) {
	for _, other := range ranges {
		if !r.overlaps(other) {
			continue
		}
		if !ok {
			narrowed.first, ok = max(r.first, other.first), true
		}
		narrowed.last = min(r.last, other.last)
	}
	return narrowed, ok
}
