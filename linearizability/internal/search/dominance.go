package search

import (
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// antichains is the set of visited states. Among states that differ only in the indeterminate
// operations that they used, it keeps those that are not dominated. State A dominates state B if A
// used no more operations of any class than B, because A can then reach everything that B can. A
// state is identified by a 128-bit hash; see [Decide] for the effect of a collision.
type antichains struct {
	width int               // the number of classes that are compared
	heads map[hash128]int32 // by state, the first node of its linked list
	next  []int32           // by node; -1 at the end of a chain
	used  []uint16          // width entries per node: the operations used of each class
}

// newAntichains returns an empty set. If the classes are too many or too large to compare cheaply,
// width is 0 and the set detects only equal states.
func newAntichains(classes []class) *antichains {
	a := &antichains{width: len(classes), heads: map[hash128]int32{}}
	large := func(c class) bool { return len(c.ops) > math.MaxUint16 }
	if len(classes) > limit.DominanceClasses.Value() || slices.ContainsFunc(classes, large) {
		a.width = 0
	}
	return a
}

// add adds the operations that a state used. It returns false if the state is dominated by an
// earlier one.
func (a *antichains) add(state hash128, used []int32) bool {
	head, known := a.heads[state]
	if !known {
		head = -1
	}
	for n := head; n >= 0; n = a.next[n] {
		old := a.used[int(n)*a.width : int(n+1)*a.width]
		more, fewer := false, false
		for c := range old {
			more = more || used[c] > int32(old[c])
			fewer = fewer || used[c] < int32(old[c])
		}
		if !fewer {
			return false
		}
		if !more { // it dominates the old one, and takes its place
			for c := range old {
				old[c] = uint16(used[c])
			}
			return true
		}
	}
	a.heads[state] = int32(len(a.next))
	a.next = append(a.next, head)
	for _, n := range used[:a.width] {
		a.used = append(a.used, uint16(n))
	}
	return true
}

// bytes returns roughly the memory that a uses.
func (a *antichains) bytes() int64 {
	return 48*int64(len(a.heads)) + 4*int64(cap(a.next)) + 2*int64(cap(a.used))
}
