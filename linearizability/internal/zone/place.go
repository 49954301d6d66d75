package zone

import (
	"math"
	"slices"
	"sort"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// placeMisses tries to insert each Miss (a refused compare-and-set) into order, which is valid
// without them. A Miss changes nothing, so it only needs a position within its interval at which
// the register does not hold the expected value. The earliest position is best, since it restricts
// no other Miss. If a Miss does not fit, the result is undecided, because another order may still
// work.
func (s *decider) placeMisses(order []int32) register.Decision {
	for _, i := range s.misses {
		if d, ok := s.checkMiss(i); !ok {
			return d
		}
	}
	n := len(order)
	calls := make([]int64, n+1) // the last call before each position
	rets := make([]int64, n+1)  // the first return after each position
	value := make([]register.Value, n+1)
	calls[0], rets[n] = math.MinInt64, math.MaxInt64
	for g, i := range order {
		calls[g+1] = max(calls[g], s.ops[i].Call)
		value[g+1] = value[g]
		if s.ops[i].Mutates() {
			value[g+1] = s.ops[i].B
		}
	}
	for g := n - 1; g >= 0; g-- {
		rets[g] = min(rets[g+1], s.ops[order[g]].Ret)
	}
	byCall := slices.Clone(s.misses)
	slices.SortFunc(byCall, s.byCall)
	byRet := slices.Clone(s.misses)
	slices.SortFunc(byRet, func(a, b int32) int {
		return int(min(max(s.ops[a].Ret-s.ops[b].Ret, -1), 1))
	})
	at := make(map[int32]int, len(byCall))
	floor, done := 0, 0 // the last position of a Miss that had returned
	for _, i := range byCall {
		o := &s.ops[i]
		for ; s.ops[byRet[done]].Ret < o.Call; done++ {
			floor = max(floor, at[byRet[done]])
		}
		g := max(floor, sort.Search(n, func(g int) bool { return rets[g] >= o.Call }))
		for g <= n && calls[g] <= o.Ret && value[g] == o.A {
			g++
		}
		if g > n || calls[g] > o.Ret {
			return undecided("a refused cas does not fit into the order that was tried")
		}
		at[i] = g
	}
	return register.Decision{Answer: register.Legal, Order: merge(order, byCall, at)}
}

// merge inserts each of misses, which are sorted by their calls, at its position.
func merge(order, misses []int32, at map[int32]int) []int32 {
	slices.SortStableFunc(misses, func(a, b int32) int { return at[a] - at[b] })
	out := make([]int32, 0, len(order)+len(misses))
	for g := 0; g <= len(order); g++ {
		for len(misses) > 0 && at[misses[0]] == g {
			out = append(out, misses[0])
			misses = misses[1:]
		}
		if g < len(order) {
			out = append(out, order[g])
		}
	}
	return out
}

// checkMiss returns a proof and false if the register certainly held the expected value during the
// whole of Miss i: one operation on that value had returned before the Miss, and another was called
// after it.
func (s *decider) checkMiss(i int32) (d register.Decision, ok bool) {
	o := &s.ops[i]
	if int(o.A) >= len(s.clusters) {
		return d, true
	}
	c := &s.clusters[o.A]
	first, last := c.firstReadRet, c.lastReadCall
	if o.A == register.Absent {
		first = math.MinInt64
	}
	if c.writer != none {
		first = min(first, s.ops[c.writer].Ret)
	}
	if c.next != none {
		last = max(last, s.ops[c.next].Call)
	}
	if first >= o.Call || o.Ret >= last {
		return d, true
	}
	core := []int32{i}
	for j := range s.ops {
		p := &s.ops[j]
		reads := p.A == o.A && (p.Kind == register.Read || p.Kind == register.CAS)
		writes := p.Mutates() && p.B == o.A
		if (reads && p.Kind == register.Read || writes) && p.Ret == first ||
			reads && p.Call == last {
			core = append(core, int32(j))
		}
	}
	return illegal(core...), false
}
