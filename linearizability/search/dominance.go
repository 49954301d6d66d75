package search

import (
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/limit"
)

// antichains holds the states that were visited. Of states that differ only in the indeterminate
// operations that they used, it holds those that used the fewest. A state is dominated by another
// one that used no more operations of any class, since it cannot reach anything that the other
// cannot. A state is identified by 128 bits of hash; see [Decide] for the effect of a collision.
type antichains struct {
	width int // the number of classes that are compared
	heads map[sum]int32
	next  []int32  // by node; -1 at the end of a chain
	used  []uint16 // width numbers for each node
}

// newAntichains compares no classes if they are too many or too large to be worth it.
func newAntichains(classes []class) *antichains {
	a := &antichains{width: len(classes), heads: map[sum]int32{}}
	large := func(c class) bool { return len(c.ops) > math.MaxUint16 }
	if len(classes) > limit.DominanceClasses.Value() || slices.ContainsFunc(classes, large) {
		a.width = 0
	}
	return a
}

// add adds the operations that a state used. It returns false if the state is dominated by an
// earlier one.
func (a *antichains) add(state sum, used []int32) bool {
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
