package linearizability

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

func minimizeSteps() int64 { return int64(limit.MinimizeSteps.Value()) }
func decisionSteps() int64 { return int64(limit.DecisionSteps.Value()) }

// Minimize returns a small set of operations that shows that ops is illegal. core holds indexes
// into ops to start with, such as [register.Decision.Core]; it may be nil.
//
// It only weakens the history: it drops operations that only observe, makes changes indeterminate,
// and drops indeterminate changes whose values are never observed. A legal history stays legal
// under each of these steps, so if the result is illegal, so is ops. The result is never legal; if
// the work reaches its limit, the result is larger than necessary.
func Minimize(ctx context.Context, ops []register.Op, core []int32) []register.Op {
	s := newInvalidRegister(ops)
	m := newMinimizer(ctx, s)
	known := m.returned()
	if core = slices.Sorted(slices.Values(core)); m.narrowIfIllegal(core) {
		known = core
	}
	minimal, _ := s.weakened(m.base, m.minimalSubset(m.shortestPrefix(known)))
	return minimal
}

// invalidHistory is a non-linearizable history of one object, as the search for a proof sees it.
// Operations are indexes into the history. See [provenCore] for the terms core, pivot and step.
type invalidHistory interface {
	size() int
	at(i int32) timing
	// decide checks whether base is linearizable. It takes the operations in known as recorded, and
	// the others as indeterminate. Both lists are sorted. kept is the part of base that matters.
	decide(ctx context.Context, base, known []int32, budget register.Budget) (
		d register.Decision, kept []int32)
	// quickProof returns pivots, or nil if finding them takes a search. end is the first time at which
	// the history has no valid order.
	quickProof(end int64) []int32
	// indeterminateSources returns the indeterminate writes of the values found by the operations that
	// returned at end. Such a write takes effect at most once, but a proof can rely on that only if
	// the write is a pivot.
	indeterminateSources(end int64) []int32
	// proves reports whether the pivots and their dependencies prove that the history is impossible.
	proves(pivots []int32) bool
	// core returns the pivots and the operations that they depend on. base is nil or [minimizer.base].
	core(pivots, base []int32) []int32
	// extend adds operations to a core until ordered reports true, as far as the limits of a core
	// allow.
	extend(core, pivots []int32, step int32, ordered func([]int32) bool) []int32
	// impossible reports whether a few operations have no valid order. The operations in known
	// happened as recorded; those in maybe may never have happened.
	impossible(known, maybe []int32) bool
	// highlights returns the operations of a core that a finding describes, in order of their calls.
	highlights(p *provenCore) []int32
}

// timing is what the search for a proof needs to know of an operation.
type timing struct {
	call, ret int64 // ret is [register.Never] if it may not have happened
	observes  bool  // it does not change the object
	// blame ranks the candidates for the impossible step of a proof; the highest rank wins.
	blame int
}

// The values of timing.blame.
const (
	blameNone       = iota // a plain or indeterminate write, which has no result that could be wrong
	blameResult            // any other operation
	blameLastResult        // a blameResult operation whose return made the history impossible
	blameRefusal           // a refused compare-and-set
)

// minimizer checks whether a history stays impossible if fewer of its operations are known. A known
// operation is taken as recorded; any other operation may not have happened.
type minimizer struct {
	invalidHistory
	ctx       context.Context
	base      []int32 // the operations that still matter
	stepsLeft int64
}

func newMinimizer(ctx context.Context, s invalidHistory) *minimizer {
	m := &minimizer{invalidHistory: s, ctx: ctx, stepsLeft: minimizeSteps(),
		base: make([]int32, s.size())}
	for i := range m.base {
		m.base[i] = int32(i)
	}
	return m
}

// returned returns the operations that are known to have happened.
func (m *minimizer) returned() []int32 {
	return slices.DeleteFunc(slices.Clone(m.base), func(i int32) bool {
		return m.at(i).ret == register.Never
	})
}

// narrowIfIllegal reports whether the history is certainly impossible if only the operations in
// known are known. If so, it shrinks m.base, and later calls must pass subsets of known.
func (m *minimizer) narrowIfIllegal(known []int32) bool {
	if m.stepsLeft <= 0 || m.ctx.Err() != nil || len(known) == 0 {
		return false
	}
	budget := register.Budget{Steps: min(decisionSteps(), m.stepsLeft), Bytes: 256 << 20}
	d, kept := m.decide(m.ctx, m.base, known, budget)
	m.stepsLeft -= d.Steps + int64(len(m.base))
	if d.Answer != register.Illegal {
		return false
	}
	m.base = kept
	return true
}

// shortestPrefix returns the operations up to the earliest time at which the history is impossible.
func (m *minimizer) shortestPrefix(known []int32) []int32 {
	ends := make([]int64, len(known))
	for n, i := range known {
		ends[n] = m.at(i).ret
	}
	slices.Sort(ends)
	ends = slices.Compact(ends)
	until := func(end int64) []int32 {
		return slices.DeleteFunc(slices.Clone(known), func(i int32) bool { return m.at(i).ret > end })
	}
	at := sort.Search(len(ends)-1, func(n int) bool { return m.narrowIfIllegal(until(ends[n])) })
	return until(ends[at])
}

// minimalSubset returns a minimal set of known operations with which the history stays impossible.
// It first drops the earliest operations, then ever smaller chunks of the rest.
func (m *minimizer) minimalSubset(known []int32) []int32 {
	byCall := slices.Clone(known)
	slices.SortStableFunc(byCall, func(a, b int32) int {
		return cmp.Compare(m.at(a).call, m.at(b).call)
	})
	from := func(n int) []int32 { return slices.Sorted(slices.Values(byCall[n:])) }
	firstNeeded := sort.Search(len(byCall),
		func(n int) bool { return !m.narrowIfIllegal(from(n + 1)) })
	known = from(firstNeeded)
	known = check.Fewest(known, m.narrowIfIllegal)
	m.narrowIfIllegal(known) // sets base for the remaining operations
	return known
}
