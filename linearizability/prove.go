package linearizability

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
)

// provenCore is a core: a small set of operations that proves that a history is not linearizable;
// see the package comment. Operations are indexes into that history.
type provenCore struct {
	// core is sorted and includes pivots: the operations that contradict each other. The rest of core
	// are the operations that the pivots depend on.
	core, pivots []int32
	// step is the impossible operation: until it returned, an order existed.
	step int32
}

// prove returns a core of a history that is impossible.
//
// It finds the first time at which no order exists. An operation that returned at that time is
// the impossible step; the other operations that a proof needs are usually among the last to return
// before that time. If ctx is done, the core is larger than necessary; found is false if not even
// that time is known.
func prove(ctx context.Context, s invalidHistory) (p provenCore, found bool) {
	m := newMinimizer(ctx, s)
	known := m.shortestPrefix(m.returned())
	if ctx.Err() != nil {
		return provenCore{}, false
	}
	slices.SortStableFunc(known, func(a, b int32) int { return cmp.Compare(s.at(a).ret, s.at(b).ret) })
	end := s.at(known[len(known)-1]).ret
	// Look for pivots in the cheapest way first: with a quick proof, among the last operations, among
	// these operations and the indeterminate writes, and finally with a search.
	var sources []int32
	proves := func(pivots []int32) bool { return s.proves(slices.Concat(pivots, sources)) }
	pivots := s.quickProof(end)
	if pivots == nil {
		pivots = provingSuffix(known, proves)
	}
	if pivots == nil {
		if sources = s.indeterminateSources(end); len(sources) > 0 {
			pivots = provingSuffix(known, proves)
		}
	}
	if pivots == nil {
		m.stepsLeft = minimizeSteps()
		return coreOf(ctx, s, m.minimalSubset(slices.Sorted(slices.Values(known))), m.base, end), true
	}
	// Try to drop operations that only observe first, then the latest operations.
	slices.SortStableFunc(pivots, func(a, b int32) int {
		x, y := s.at(a), s.at(b)
		return cmp.Or(collect.FalseFirst(!x.observes, !y.observes), cmp.Compare(y.call, x.call))
	})
	return coreOf(ctx, s, append(check.Fewest(pivots, proves), sources...), nil, end), true
}

// provingSuffix returns a copy of the last operations in known that are a proof, or nil.
func provingSuffix(known []int32, proves func([]int32) bool) []int32 {
	for n := 8; ; n *= 4 {
		if last := known[max(0, len(known)-n):]; proves(last) {
			return slices.Clone(last)
		}
		if n >= len(known) {
			return nil
		}
	}
}

// coreOf returns the core for pivots that contradict each other. base is nil or [minimizer.base];
// end is the first time at which no order exists.
func coreOf(ctx context.Context, s invalidHistory, pivots, base []int32, end int64) provenCore {
	slices.Sort(pivots)
	overwritten := lastOverwrite(s, end)
	blame := func(i int32) int {
		x := s.at(i)
		switch {
		case x.blame == blameResult && x.ret == end:
			return blameLastResult
		case x.blame == blameRefusal && x.ret < overwritten:
			return blameResult // the value that caused the refusal was overwritten before end
		}
		return x.blame
	}
	p := provenCore{pivots: pivots, core: s.core(pivots, base)}
	p.step = slices.MaxFunc(pivots, func(a, b int32) int {
		return cmp.Or(cmp.Compare(blame(a), blame(b)), cmp.Compare(s.at(a).call, s.at(b).call))
	})
	ordered := func(core []int32) bool { return ctx.Err() != nil || p.hasOrderBeforeStep(s, core) }
	if !ordered(p.core) {
		p.core = s.extend(p.core, pivots, p.step, ordered)
	}
	return p
}

// lastOverwrite returns when the last plain write (not a cas) was called, or math.MinInt64. A write
// counts only if it had returned before the call of every operation that returned at end.
func lastOverwrite(s invalidHistory, end int64) int64 {
	began, last := end, int64(math.MinInt64)
	for i := range int32(s.size()) {
		if x := s.at(i); x.ret == end {
			began = min(began, x.call)
		}
	}
	for i := range int32(s.size()) {
		if x := s.at(i); x.blame == blameNone && x.ret < began {
			last = max(last, x.call)
		}
	}
	return last
}

// hasOrderBeforeStep reports whether core is linearizable until just before the step returned.
func (p *provenCore) hasOrderBeforeStep(s invalidHistory, core []int32) bool {
	var known, maybe []int32
	for _, i := range core {
		switch x := s.at(i); {
		case x.ret < s.at(p.step).ret:
			known = append(known, i)
		case !x.observes:
			maybe = append(maybe, i)
		}
	}
	return !s.impossible(known, maybe)
}

// confirm reports whether porcupine finds the core illegal as well. For a large core it
// checks only the highlights. It returns false if ctx is done.
func (p *provenCore) confirm(ctx context.Context, s invalidHistory) bool {
	if ctx.Err() != nil {
		return false
	}
	if len(p.core) > certify.MaxIllegal {
		return s.impossible(s.highlights(p), nil)
	}
	return s.impossible(p.core, nil)
}
