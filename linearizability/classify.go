package linearizability

import (
	"context"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/linearizability/internal/proof"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// classification is the class of a violation on a register, with the operations that justify that
// class. Each operation is an index into the register's history, or -1. In this file, the core is
// the counterexample and the step is its impossible operation; see [provenCore].
type classification struct {
	class class.Class
	// contradictedBy is the operation that had replaced the value that the step found, or that had
	// found another value.
	contradictedBy int32
	// failedWrite is the index of the write that was reported as failed, among the failed writes.
	failedWrite int32
	// witness is an operation that confirms the class. After a stale result, it shows whether the
	// write was lost or one reader was behind. With failedWrite, it found that write's value.
	witness int32
	basis   class.Basis
}

// convergence reports whether the cluster had time to converge between a change and a read.
type convergence func(changed, read int64) bool

// classify returns the class of a violation. A core is too small to distinguish a lost write from a
// write that a single reader missed, so classify searches all operations on the key for what
// happened to the value. failed holds the writes that were reported as failed.
//
// It tries the classes from the most specific to the most general.
func classify(
	ctx context.Context, all, failed []register.Op, p *provenCore, converged convergence,
) classification {
	c := classification{class: class.NotLinearizable, basis: class.ByRegister, contradictedBy: -1,
		failedWrite: -1, witness: -1}
	step := &all[p.step]
	switch step.Kind {
	case register.Impossible, register.Miss:
		c.class = class.SpuriousCASFailure
		c.failedWrite, c.witness = appliedFailure(all, failed, step)
		if c.witness >= 0 {
			c.class, c.basis = class.AbortedRead, class.ByMismatch
		}
		return c
	case register.Write:
		return c
	}
	if c.failedWrite = abortedWrite(ctx, all, failed, p); c.failedWrite >= 0 {
		c.class = class.AbortedRead
		return c
	}
	if !hasWriter(all, p.step) {
		c.class = class.PhantomValue
		return c
	}
	p = p.since(all, rewrittenAt(all, step))
	if c.contradictedBy = conflictingCAS(all, p); c.contradictedBy >= 0 {
		c.class = class.ConflictingCAS
		return c
	}
	if c.contradictedBy = supersededBy(all, p); c.contradictedBy < 0 {
		if c.contradictedBy = disagreeingRead(all, p); c.contradictedBy >= 0 {
			c.class, c.basis = class.StaleRead, class.ByOverlappingReads
		}
		return c
	}
	newer := all[c.contradictedBy].B
	if !all[c.contradictedBy].Mutates() {
		newer = all[c.contradictedBy].A
	}
	c.class, c.witness = classOfStale(all, step, newer, converged)
	return c
}

// rewrittenAt considers the writes of the step's value that were acknowledged before the step was
// called. It returns when the last of them was called, or math.MinInt64. An operation that had
// returned by then is not to blame for the step. A core may still need such an operation, to show
// that an indeterminate write had already taken effect.
func rewrittenAt(all []register.Op, step *register.Op) int64 {
	last := int64(math.MinInt64)
	for i := range all {
		if o := &all[i]; ackedBefore(o, step) && o.B == step.A {
			last = max(last, o.Call)
		}
	}
	return last
}

// ackedBefore reports whether o is a change that was acknowledged before later was called.
func ackedBefore(o, later *register.Op) bool {
	return o.Mutates() && !o.Maybe && o.Ret < later.Call
}

// since returns p without the operations that had returned before the time t.
func (p *provenCore) since(all []register.Op, t int64) *provenCore {
	isEarlier := func(i int32) bool { return all[i].Ret < t }
	return &provenCore{step: p.step,
		core:   slices.DeleteFunc(slices.Clone(p.core), isEarlier),
		pivots: slices.DeleteFunc(slices.Clone(p.pivots), isEarlier)}
}

// abortedWrite returns the index in failed of a write that explains the value that the step found,
// or -1. A failed write of that value explains it in two cases: no other operation had begun to
// write the value, or the history up to the step has an order if that write took effect.
func abortedWrite(ctx context.Context, all, failed []register.Op, p *provenCore) int32 {
	step := &all[p.step]
	isOnlySource, rewritten := !hasWriter(all, p.step), rewrittenAt(all, step)
	for i, f := range slices.Backward(failed) {
		if !f.Mutates() || f.B != step.A || f.Call > step.Ret {
			continue
		}
		// Even if f had happened, such a write would have replaced its value.
		overwrites := func(o register.Op) bool {
			return ackedBefore(&o, step) && o.B != step.A && o.Call > f.Ret
		}
		if isOnlySource || f.Ret >= rewritten && !slices.ContainsFunc(all, overwrites) &&
			isLegalWith(ctx, all, f, step) {
			return int32(i)
		}
	}
	return -1
}

// isLegalWith reports whether the operations until the return of step have an order once the failed
// write may have taken effect. A cas takes effect only if it finds the value that it expects.
func isLegalWith(
	ctx context.Context, all []register.Op, failed register.Op, step *register.Op,
) bool {
	failed.Maybe, failed.Ret = true, register.Never
	ops := []register.Op{failed}
	for _, o := range all {
		switch {
		case o.Call > step.Ret, o.ID == failed.ID && o.ID != step.ID:
		case o.Ret <= step.Ret:
			ops = append(ops, o)
		case o.Mutates():
			o.Maybe, o.Ret = true, register.Never
			ops = append(ops, o)
		}
	}
	budget := register.Budget{Steps: decisionSteps(), Bytes: DefaultBudget().Bytes}
	return Decide(ctx, ops, budget).Answer == register.Legal
}

// appliedFailure looks for a failed write that took effect, and so explains the mismatch that step
// reported. Usually that is step itself, sent twice. write is an index in failed. witness is an
// operation that found the value of that write, although no other write can have supplied it. Both
// are -1 if there is no such write.
func appliedFailure(all, failed []register.Op, step *register.Op) (write, witness int32) {
	write, witness = -1, -1
	for i, f := range failed {
		isOwn := f.ID == step.ID
		replacesValue := f.B != step.A && (f.Kind != register.CAS || f.A == step.A)
		isCandidate := isOwn || witness < 0 && step.Kind == register.Miss
		if f.Call > step.Ret || !replacesValue || !isCandidate {
			continue
		}
		seen := firstObserver(all, func(o *register.Op) bool { return o.A == f.B && o.Ret >= step.Call })
		if seen < 0 {
			continue
		}
		// The key had step.A during step, so earlier writes do not explain what was found after step.
		observer := &all[seen]
		maySupply := func(w register.Op) bool {
			return w.Mutates() && w.B == f.B && w.Call <= observer.Ret && w.Ret >= step.Call
		}
		isAfterStep := observer.Call > step.Ret
		if !hasWriter(all, seen) || isAfterStep && !slices.ContainsFunc(all, maySupply) {
			write, witness = int32(i), seen
		}
	}
	return write, witness
}

// hasWriter reports whether a write of the value that operation i found had begun before i
// returned. An absent key needs no write, so the result is then true.
func hasWriter(all []register.Op, i int32) bool {
	step := &all[i]
	return step.A == register.Absent || slices.ContainsFunc(all, func(o register.Op) bool {
		return o.Mutates() && o.B == step.A && o.Call <= step.Ret && o.ID != step.ID
	})
}

// conflictingCAS returns another cas that replaced the same value as the step, or -1.
func conflictingCAS(all []register.Op, p *provenCore) int32 {
	step := &all[p.step]
	for _, i := range p.pivots {
		o := &all[i]
		replacedSameValue := o.Kind == register.CAS && !o.Maybe && o.A == step.A
		if step.Kind == register.CAS && i != p.step && replacedSameValue {
			return i
		}
	}
	return -1
}

// disagreeingRead applies if the step is a read. It returns a read of the core that found a
// different value, although every write of the core had ended before the later of the two reads
// began. One of the two reads is then stale. It returns -1 if there is no such read.
func disagreeingRead(all []register.Op, p *provenCore) int32 {
	step := &all[p.step]
	for _, i := range p.core {
		o := &all[i]
		disagrees := step.Kind == register.Read && o.Kind == register.Read && o.A != step.A
		mayExplain := func(j int32) bool {
			return all[j].Mutates() && (all[j].Maybe || all[j].Ret >= max(o.Call, step.Call))
		}
		if disagrees && !slices.ContainsFunc(p.core, mayExplain) {
			return i
		}
	}
	return -1
}

// supersededBy returns the first pivot that had replaced the step's value before the step was
// called. Failing that, it returns a pivot that had already read another value, or -1.
func supersededBy(all []register.Op, p *provenCore) int32 {
	step := &all[p.step]
	presentSince := int64(math.MaxInt64) // by then the step's value had certainly been written
	if step.A == register.Absent {
		presentSince = math.MinInt64
	}
	for _, i := range p.core {
		if o := &all[i]; i != p.step && provesPresent(o, step.A) {
			presentSince = min(presentSince, o.Ret)
		}
	}
	return firstReplacing(all, step, p.pivots, presentSince)
}

// provesPresent reports whether o certainly found or wrote value.
func provesPresent(o *register.Op, value register.Value) bool {
	v, observes := o.Observes()
	found, wrote := observes && v == value, o.Mutates() && o.B == value
	return !o.Maybe && (found || wrote)
}

// firstReplacing returns the first operation in among that overwrote the value that step found,
// between the time since and the call of step. Failing that, it returns the first read that had
// found another value before step was called, or -1.
func firstReplacing(all []register.Op, step *register.Op, among []int32, since int64) int32 {
	chosen := int32(-1)
	for _, i := range among {
		o := &all[i]
		if o.Maybe || o.Ret >= step.Call {
			continue
		}
		writes := o.Mutates() && o.B != step.A && o.Call > since
		readsOther := o.Kind == register.Read && o.A != step.A
		if !writes && !readsOther {
			continue
		}
		isFirstOfKind := chosen < 0 || writes && !all[chosen].Mutates()
		isEarlierOfKind := chosen >= 0 && writes == all[chosen].Mutates() && o.Ret < all[chosen].Ret
		if isFirstOfKind || isEarlierOfKind {
			chosen = i
		}
	}
	return chosen
}

// classOfStale returns the class of staleOp, a read or cas that found an old value. The key had
// held the value newer before staleOp was called. The class depends on what happened to newer;
// witness is the operation that shows what happened, or -1.
//
//   - If newer had been read, but its write not yet acknowledged, the reads were not monotonic.
//   - If newer was seen after staleOp was called, only staleOp was behind.
//   - If staleOp is a cas, it has overwritten newer as if that had never existed.
//   - If the old value was still found after the cluster had time to converge, newer is lost.
//   - Otherwise the replica may only have been behind.
func classOfStale(
	all []register.Op, staleOp *register.Op, newer register.Value, converged convergence,
) (kind class.Class, witness int32) {
	ackedAt := acknowledgedAt(all, staleOp, newer)
	if ackedAt == register.Never {
		return class.NonMonotonicRead, -1
	}
	if w := newerStaysVisible(all, staleOp); w >= 0 {
		return class.StaleRead, w
	}
	if staleOp.Kind == register.CAS {
		return class.LostUpdate, -1
	}
	after := func(o *register.Op) bool { return o.Call > staleOp.Ret }
	for _, rule := range []struct {
		class class.Class
		like  func(o *register.Op) bool
	}{
		{class.StaleRead, func(o *register.Op) bool { return o.A == newer && o.Call > staleOp.Call }},
		{class.LostWrite, func(o *register.Op) bool {
			return after(o) && o.A == staleOp.A && converged(ackedAt, o.Call)
		}},
		{class.StaleRead, func(o *register.Op) bool { return o.A == newer }},
		{class.StaleRead, func(o *register.Op) bool { return after(o) && o.A != staleOp.A }},
	} {
		if w := firstObserver(all, rule.like); w >= 0 {
			return rule.class, w
		}
	}
	if converged(ackedAt, staleOp.Call) {
		return class.LostWrite, -1
	}
	return class.StaleRead, -1
}

// acknowledgedAt returns the last time at which a write of newer was acknowledged. It considers
// only times before the call of staleOp, and returns [register.Never] if there is none.
func acknowledgedAt(all []register.Op, staleOp *register.Op, newer register.Value) int64 {
	last := register.Never
	for i := range all {
		o := &all[i]
		wroteBefore := ackedBefore(o, staleOp) && o.B == newer
		if wroteBefore && (last == register.Never || o.Ret > last) {
			last = o.Ret
		}
	}
	return last
}

// firstObserver returns the first operation that observes a value and satisfies matches, or -1.
func firstObserver(all []register.Op, matches func(*register.Op) bool) int32 {
	first := int32(-1)
	for i := range all {
		o := &all[i]
		isEarliest := first < 0 || o.Call < all[first].Call
		if _, observes := o.Observes(); observes && !o.Maybe && matches(o) && isEarliest {
			first = int32(i)
		}
	}
	return first
}

// newerStaysVisible looks for evidence that the write which staleOp missed was not lost. It returns
// an operation, called after staleOp, that found a newer value which already existed before staleOp
// was called. It returns -1 if there is none.
func newerStaysVisible(all []register.Op, staleOp *register.Op) int32 {
	presentSince := register.Never // by then staleOp's value had certainly been written
	if staleOp.A == register.Absent {
		presentSince = math.MinInt64
	}
	for i := range all {
		if o := &all[i]; provesPresent(o, staleOp.A) {
			presentSince = min(presentSince, o.Ret)
		}
	}
	newer, existedBefore := map[register.Value]bool{}, map[register.Value]bool{}
	for i := range all {
		o := &all[i]
		if o.Mutates() && o.B != staleOp.A && o.Call > presentSince {
			newer[o.B] = true
		}
		if o.Maybe || o.Ret >= staleOp.Call {
			continue
		}
		if v, observes := o.Observes(); observes {
			existedBefore[v] = true
		}
		if o.Mutates() {
			existedBefore[o.B] = true
		}
	}
	return firstObserver(all, func(o *register.Op) bool {
		return o.Call > staleOp.Call && newer[o.A] && existedBefore[o.A]
	})
}

// coreWithWitness returns the core together with the witness and the operations that it depends on,
// so that the core alone is given the same class as the whole history.
func (c *classification) coreWithWitness(ops []register.Op, core []int32) []int32 {
	if c.witness < 0 {
		return core
	}
	all := append(proof.NewVerifier(ops, decisionSteps()).Closure([]int32{c.witness}), core...)
	slices.Sort(all)
	return slices.Compact(all)
}
