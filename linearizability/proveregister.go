package linearizability

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/internal/proof"
	"github.com/raftcheck/raftcheck/linearizability/internal/search"
	"github.com/raftcheck/raftcheck/linearizability/internal/zone"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// invalidRegister is the [invalidHistory] of a register.
type invalidRegister struct {
	ops      []register.Op
	verifier *proof.Verifier
}

func newInvalidRegister(ops []register.Op) *invalidRegister {
	return &invalidRegister{ops, proof.NewVerifier(ops, minimizeSteps())}
}

func (s *invalidRegister) size() int { return len(s.ops) }

func (s *invalidRegister) at(i int32) timing {
	o := &s.ops[i]
	x := timing{call: o.Call, ret: o.Ret, observes: !o.Mutates(), blame: blameResult}
	switch {
	case o.Kind == register.Impossible || o.Kind == register.Miss:
		x.blame = blameRefusal
	case o.Maybe || o.Kind == register.Write:
		x.blame = blameNone
	}
	if o.Maybe {
		x.ret = register.Never
	}
	return x
}

// weakened returns the operations of base that matter, and their indexes in s.ops. Operations that
// are not in known become indeterminate or are dropped. If there is a [register.Miss], writes whose
// values are never observed must stay; see [register.Normalize].
func (s *invalidRegister) weakened(base, known []int32) (ops []register.Op, kept []int32) {
	end := int64(math.MinInt64)
	for _, i := range known {
		end = max(end, s.ops[i].Ret)
	}
	for _, i := range base {
		o := s.ops[i]
		switch {
		case len(known) > 0 && known[0] == i:
			known = known[1:]
		case o.Call > end || !o.Mutates():
			continue
		default:
			o.Maybe, o.Ret = true, register.Never
		}
		ops = append(ops, o)
		kept = append(kept, i)
	}
	if register.HasMiss(ops) {
		return ops, kept
	}
	left, indexes := register.Normalize(ops)
	return left, positions(kept, indexes)
}

// positions returns the elements of kept at the given indexes, or all of them if indexes is nil.
func positions(kept, indexes []int32) []int32 {
	if indexes == nil {
		return kept
	}
	out := make([]int32, len(indexes))
	for n, i := range indexes {
		out[n] = kept[i]
	}
	return out
}

func (s *invalidRegister) decide(
	ctx context.Context, base, known []int32, budget register.Budget,
) (register.Decision, []int32) {
	ops, kept := s.weakened(base, known)
	d := zone.Decide(ops)
	d.Steps = 0 // the minimizer already charges one step for each operation
	if d.Answer == register.Undecided {
		d = search.Decide(ctx, ops, budget)
	}
	return d, kept
}

func (s *invalidRegister) proves(pivots []int32) bool {
	return s.verifier.Proves(s.verifier.Closure(pivots))
}

func (s *invalidRegister) core(pivots, _ []int32) []int32 { return s.verifier.Closure(pivots) }

// extend adds all operations that may have written the values found, unless there are too many.
func (s *invalidRegister) extend(core, pivots []int32, _ int32, _ func([]int32) bool) []int32 {
	if wide := s.verifier.WideClosure(pivots); len(wide) <= certify.MaxIllegal {
		return wide
	}
	return core
}

func (s *invalidRegister) impossible(known, maybe []int32) bool {
	var subset []register.Op
	for _, i := range known {
		subset = append(subset, s.ops[i])
	}
	for _, i := range maybe {
		o := s.ops[i]
		o.Maybe, o.Ret = true, register.Never
		subset = append(subset, o)
	}
	illegal, decided := certify.Illegal(subset, limit.RegisterConfirmSteps.Value())
	return illegal && decided
}

// quickProof tries each operation that returned at end: first alone, then with the operation that
// replaced its value. Most often that is a proof. Otherwise it tries the result of byZones.
func (s *invalidRegister) quickProof(end int64) []int32 {
	var last []int32
	for i := range s.ops {
		o := &s.ops[i]
		if o.Ret != end || o.Maybe {
			continue
		}
		last = append(last, int32(i))
		if o.Kind == register.Write {
			continue
		}
		if alone := []int32{int32(i)}; s.proves(alone) {
			return alone
		}
		overwriter := s.overwriterOf(int32(i))
		if pair := []int32{int32(i), overwriter}; overwriter >= 0 && s.proves(pair) {
			return pair
		}
	}
	if subset := s.byZones(end, last); s.proves(subset) {
		return subset
	}
	return nil
}

func (s *invalidRegister) indeterminateSources(end int64) (sources []int32) {
	found := map[register.Value]bool{}
	for i := range s.ops {
		if v, observes := s.ops[i].Observes(); observes && s.ops[i].Ret == end {
			found[v] = true
		}
	}
	for i := range s.ops {
		if o := &s.ops[i]; o.Maybe && o.Call <= end && found[o.B] {
			sources = append(sources, int32(i))
		}
	}
	return sources
}

// overwriterOf returns the first evidence that the value that operation i found was gone before i
// was called. It considers only operations that began after all writes of that value had ended, and
// returns -1 if there is none.
func (s *invalidRegister) overwriterOf(i int32) int32 {
	x := &s.ops[i]
	writtenUntil := int64(math.MinInt64) // after that, no operation writes what x found
	for w := range s.ops {
		o := &s.ops[w]
		mayBeSource := o.Mutates() && o.B == x.A && o.Call <= x.Ret
		if mayBeSource && int32(w) != i {
			writtenUntil = max(writtenUntil, o.Ret)
		}
	}
	var later []int32
	for k := range s.ops {
		if s.ops[k].Call > writtenUntil {
			later = append(later, int32(k))
		}
	}
	return firstReplacing(s.ops, x, later, math.MinInt64)
}

// byZones returns the operations in last, plus the counterexample that [zone.Decide] finds in the
// history until end. It returns nil if there is no counterexample.
func (s *invalidRegister) byZones(end int64, last []int32) []int32 {
	var known, base []int32
	for i := range s.ops {
		base = append(base, int32(i))
		if s.ops[i].Ret <= end {
			known = append(known, int32(i))
		}
	}
	ops, kept := s.weakened(base, known)
	d := zone.Decide(ops)
	if d.Answer != register.Illegal || d.Core == nil {
		return nil
	}
	subset := append(positions(kept, d.Core), last...)
	slices.Sort(subset)
	return slices.Compact(subset)
}

// highlights returns the pivots of a core and the operations that they directly depend on, in order
// of their calls.
func (s *invalidRegister) highlights(p *provenCore) []int32 {
	highlights := slices.Clone(p.pivots)
	for _, i := range p.pivots {
		if w := s.verifier.Writer(i); w >= 0 {
			highlights = append(highlights, w)
		}
	}
	slices.Sort(highlights)
	highlights = slices.Compact(highlights)
	slices.SortStableFunc(highlights, func(a, b int32) int {
		return cmp.Compare(s.ops[a].Call, s.ops[b].Call)
	})
	return highlights
}

// lostUpdate tries to turn the proof p of a stale read into a proof of a lost update, which is more
// serious. It looks for a cas that succeeded on the stale value after the operation overwriter had
// replaced that value. It returns p if there is no such cas.
func (s *invalidRegister) lostUpdate(
	ctx context.Context, p provenCore, overwriter int32,
) provenCore {
	x := &s.ops[p.step]
	first := int32(-1)
	for i := range s.ops {
		o := &s.ops[i]
		replacedValue := o.Kind == register.CAS && !o.Maybe && o.A == x.A
		isEarliest := first < 0 || o.Ret < s.ops[first].Ret
		if replacedValue && o.Call > s.ops[overwriter].Ret && isEarliest {
			first = int32(i)
		}
	}
	if first < 0 || x.Kind != register.Read {
		return p
	}
	if subset := []int32{overwriter, first}; s.proves(subset) {
		return coreOf(ctx, s, subset, nil, s.ops[first].Ret)
	}
	return p
}
