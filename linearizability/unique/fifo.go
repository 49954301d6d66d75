package unique

import (
	"cmp"
	"container/heap"
	"iter"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// FIFO decides a first-in-first-out queue. It is legal if there is an order of the elements that
// agrees with the times of the enqueues and with those of the dequeues, and no element that remains
// is ahead of one that was dequeued (Henzinger, Sezgin and Vafeiadis, Aspect-oriented
// linearizability proofs, CONCUR 2013). If the result of a dequeue is unknown, the result is
// undecided, unless the history is legal without it. It is also undecided if a dequeue found the
// queue empty, and the order that was found leaves no time for it.
func FIFO(ops []Op) register.Decision {
	all, d := items(ops)
	if d != nil {
		return *d
	}
	var taken, remaining []timedItem
	for _, it := range all {
		if it.take < 0 && ops[it.add].Maybe {
			continue // no dequeue returned it
		}
		s := timedItem{it, Stay{ops[it.add].Call, ops[it.add].Ret, register.Never, register.Never}}
		if it.take < 0 {
			remaining = append(remaining, s)
			continue
		}
		s.TakeCall, s.TakeRet = ops[it.take].Call, ops[it.take].Ret
		s.Stay = s.narrowed()
		taken = append(taken, s)
	}
	hasUnknownTake := slices.ContainsFunc(ops, func(o Op) bool { return o.Takes && o.Maybe })
	if hasUnknownTake { // dequeues without a response cannot have taken what other dequeues returned
		for first, second := range Overtaken(staysOf(taken)) {
			a, b := taken[first], taken[second]
			return illegal(a.add, b.add, b.take, a.take)
		}
		if core := emptyBeforeTaken(ops, presence(ops, all)); core != nil {
			return illegal(core...)
		}
	}
	elements := slices.Concat(taken, remaining)
	for first, second := range Overtaken(staysOf(elements)) {
		a, b := elements[first], elements[second]
		if hasUnknownTake && a.take < 0 {
			return undecided("what a dequeue took is unknown")
		}
		core := []int32{a.add, b.add, b.take}
		if a.take >= 0 {
			core = append(core, a.take)
		}
		return illegal(core...)
	}
	neverEmpty := NeverEmpty(staysOf(elements))
	var empty []int32 // dequeues that found the queue empty
	for i, o := range ops {
		if !o.Takes || o.Maybe || o.Element != "" {
			continue
		}
		if !hasUnknownTake && neverEmpty(o.Call, o.Ret) {
			return illegal(append(holders(presence(ops, all), o.Call), int32(i))...)
		}
		empty = append(empty, int32(i))
	}
	order, ok := inOrder(taken)
	if !ok {
		return undecided("there is no order of the elements")
	}
	slices.SortFunc(remaining, func(a, b timedItem) int { return cmp.Compare(a.AddCall, b.AddCall) })
	return schedule(ops, append(order, remaining...), empty)
}

// Stay is the time of an element in a queue: it is added between AddCall and AddRet, and taken
// between TakeCall and TakeRet. These are [register.Never] if it may not have been taken.
type Stay struct{ AddCall, AddRet, TakeCall, TakeRet int64 }

// timedItem is an element with the times of its enqueue and its dequeue.
type timedItem struct {
	item
	Stay
}

// narrowed narrows the stay of an element that was certainly taken, using the fact that it was
// taken after it was added.
func (s Stay) narrowed() Stay {
	s.AddRet, s.TakeCall = min(s.AddRet, s.TakeRet), max(s.TakeCall, s.AddCall)
	return s
}

func staysOf(all []timedItem) []Stay {
	out := make([]Stay, len(all))
	for i := range all {
		out[i] = all[i].Stay
	}
	return out
}

// Overtaken returns the pairs of elements of which the first was certainly added before the second,
// and certainly taken after it or never. Each overtaking element is in one pair, together with the
// overtaken element that stayed longest.
func Overtaken(all []Stay) iter.Seq2[int, int] {
	return func(yield func(first, second int) bool) {
		byRet := indexesBy(all, func(s *Stay) int64 { return s.AddRet })
		next, last := 0, -1 // the last to be taken among the previous ones
		for _, b := range indexesBy(all, func(s *Stay) int64 { return s.AddCall }) {
			for ; next < len(byRet) && all[byRet[next]].AddRet < all[b].AddCall; next++ {
				if last < 0 || all[byRet[next]].TakeCall > all[last].TakeCall {
					last = byRet[next]
				}
			}
			if last >= 0 && all[last].TakeCall > all[b].TakeRet && !yield(last, b) {
				return
			}
		}
	}
}

// NeverEmpty returns a function that reports whether a queue certainly held some element at each
// instant between from and to.
func NeverEmpty(all []Stay) func(from, to int64) bool {
	var held []interval
	for _, s := range all {
		if s.AddRet < s.TakeCall {
			held = append(held, interval{from: s.AddRet, to: s.TakeCall})
		}
	}
	slices.SortFunc(held, func(a, b interval) int { return cmp.Compare(a.from, b.from) })
	full := union(held)
	return func(from, to int64) bool { return emptyFrom(full, from) > to }
}

// inOrder sorts elements so that the order agrees with the times of all enqueues and dequeues. It
// returns false if there is no such order.
func inOrder(all []timedItem) ([]timedItem, bool) {
	n := len(all)
	byAdd, byTake := indexesBy(all, func(s *timedItem) int64 { return s.AddRet }),
		indexesBy(all, func(s *timedItem) int64 { return s.TakeRet })
	byAddCall := indexesBy(all, func(s *timedItem) int64 { return s.AddCall })
	done := make([]bool, n)
	ready := &indexHeap{key: func(i int) int64 { return all[i].TakeCall }}
	var order []timedItem
	for next := 0; len(order) < n; {
		for done[byAdd[0]] {
			byAdd = byAdd[1:]
		}
		for done[byTake[0]] {
			byTake = byTake[1:]
		}
		for ; next < n && all[byAddCall[next]].AddCall <= all[byAdd[0]].AddRet; next++ {
			heap.Push(ready, byAddCall[next])
		}
		i := ready.at[0]
		if all[i].TakeCall > all[byTake[0]].TakeRet {
			return nil, false
		}
		heap.Pop(ready)
		done[i] = true
		order = append(order, all[i])
	}
	return order, true
}

// indexesBy returns the indexes of all, sorted by a time.
func indexesBy[T any](all []T, key func(*T) int64) []int {
	out := make([]int, len(all))
	for i := range out {
		out[i] = i
	}
	slices.SortFunc(out, func(a, b int) int { return cmp.Compare(key(&all[a]), key(&all[b])) })
	return out
}

// schedule adds each element as late and takes it as early as the order of the elements allows. So
// the queue is empty as often as it can be, and each dequeue that found it empty is placed at such
// a time.
func schedule(ops []Op, order []timedItem, empty []int32) register.Decision {
	var p linearization
	added := make([]int64, len(order))
	latest := int64(math.MaxInt64)
	for i, s := range slices.Backward(order) {
		latest = min(latest, s.AddRet)
		added[i] = latest
	}
	// gaps are the times in which the queue is empty. The rank of a gap comes after those of the
	// elements before it.
	type gap struct {
		from, to int64
		rank     int
	}
	var gaps []gap
	lastTake := int64(math.MinInt64)
	for i, s := range order {
		if lastTake <= added[i] {
			gaps = append(gaps, gap{lastTake, added[i], 2*i - 1})
		}
		p.add(added[i], 2*i, s.add)
		lastTake = max(lastTake, added[i], s.TakeCall)
		if s.take >= 0 {
			p.add(lastTake, 2*i+1, s.take)
		}
	}
	if lastTake < register.Never {
		gaps = append(gaps, gap{lastTake, register.Never, 2*len(order) - 1})
	}
	for _, op := range empty {
		o := &ops[op]
		at, _ := slices.BinarySearchFunc(gaps, o.Call, func(g gap, call int64) int {
			return cmp.Compare(g.to, call)
		})
		if at == len(gaps) || gaps[at].from > o.Ret {
			return undecided("a dequeue found the queue empty")
		}
		p.add(max(o.Call, gaps[at].from), gaps[at].rank, op)
	}
	return p.legal()
}

// indexHeap is a heap of indexes.
type indexHeap struct {
	at  []int
	key func(int) int64
}

func (h *indexHeap) Len() int           { return len(h.at) }
func (h *indexHeap) Less(i, j int) bool { return h.key(h.at[i]) < h.key(h.at[j]) }
func (h *indexHeap) Swap(i, j int)      { h.at[i], h.at[j] = h.at[j], h.at[i] }

// Push implements [heap.Interface].
func (h *indexHeap) Push(x any) { h.at = append(h.at, x.(int)) }

// Pop implements [heap.Interface].
func (h *indexHeap) Pop() any {
	x := h.at[len(h.at)-1]
	h.at = h.at[:len(h.at)-1]
	return x
}
