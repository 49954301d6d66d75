package unique

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Set decides a set from which nothing is removed, with reads of all elements. Each read must
// contain the reads before it, and each element was added between the last read without it and the
// first read with it. It remains to check whether the times allow that.
func Set(ops []Op) register.Decision {
	added := map[string]int32{}
	var reads []int32
	for i := range ops {
		switch {
		case !ops[i].Adds:
			reads = append(reads, int32(i))
		default:
			if _, again := added[ops[i].Element]; again {
				return undecided("an element is added twice")
			}
			added[ops[i].Element] = int32(i)
		}
	}
	slices.SortStableFunc(reads, func(a, b int32) int {
		return cmp.Or(cmp.Compare(len(ops[a].Seen), len(ops[b].Seen)),
			cmp.Compare(ops[a].Call, ops[b].Call))
	})
	builder := &orderBuilder{ops: ops, last: -1}
	var previous []string
	for n, r := range reads {
		current := ops[r].Seen
		if !slices.IsSorted(current) {
			current = slices.Sorted(slices.Values(current))
		}
		fresh, isSuperset := subtract(current, previous)
		if !isSuperset {
			return illegal(r, reads[n-1])
		}
		for i := range current {
			if i > 0 && current[i] == current[i-1] {
				return illegal(r)
			}
		}
		var adds []int32
		for _, e := range fresh {
			a, known := added[e]
			if !known {
				return illegal(r)
			}
			adds = append(adds, a)
			delete(added, e)
		}
		if d := builder.place(adds...); d != nil {
			return *d
		}
		if d := builder.place(r); d != nil {
			return *d
		}
		previous = current
	}
	var rest []int32
	for _, a := range added {
		if !ops[a].Maybe {
			rest = append(rest, a)
		}
	}
	if d := builder.place(rest...); d != nil {
		return *d
	}
	return register.Decision{Answer: register.Legal, Order: builder.order, Steps: int64(len(ops))}
}

// subtract returns the elements of a that are not in b, and whether a contains all of b. Both are
// sorted.
func subtract(a, b []string) (fresh []string, isSuperset bool) {
	for _, e := range a {
		if len(b) > 0 && b[0] == e {
			b = b[1:]
			continue
		}
		fresh = append(fresh, e)
	}
	return fresh, len(b) == 0
}

// orderBuilder puts operations into an order, one after the other.
type orderBuilder struct {
	ops   []Op
	order []int32
	last  int32 // the placed operation that was called last, or -1
}

// place places some operations in the order of their calls. It returns an Illegal if one of them
// had returned before an operation placed earlier was called, and nil otherwise.
func (builder *orderBuilder) place(indexes ...int32) *register.Decision {
	slices.SortFunc(indexes, func(a, b int32) int {
		return cmp.Or(cmp.Compare(builder.ops[a].Call, builder.ops[b].Call), cmp.Compare(a, b))
	})
	for _, i := range indexes {
		if builder.last >= 0 && builder.ops[i].Ret < builder.ops[builder.last].Call {
			return new(illegal())
		}
		if builder.last < 0 || builder.ops[i].Call > builder.ops[builder.last].Call {
			builder.last = i
		}
		builder.order = append(builder.order, i)
	}
	return nil
}
