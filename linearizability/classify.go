package linearizability

import (
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/internal/finding/class"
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
	// witness is the operation that shows whether one reader was behind or the write was lost.
	witness int32
	// formerly lists the classes that earlier versions gave to this violation. Lists of known issues
	// may still use these names.
	formerly []string
}

// formerNames returns the former names of a whole class. A lost write or update never has the name
// "stale read": a known issue about stale reads would then hide the loss of data.
func formerNames(kind class.Class) []string {
	switch kind {
	case class.SpuriousCASFailure:
		return class.Names(class.RefusedCAS)
	case class.AbortedRead:
		return class.Names(class.PhantomValue)
	case class.ConflictingCAS:
		return class.Names(class.TwoLineages)
	case class.NonMonotonicRead:
		return class.Names(class.TimeTravel)
	case class.StaleRead: // a different core may have led to another class
		return class.Names(class.LostWrite, class.TimeTravel)
	case class.LostWrite:
		return class.Names(class.TimeTravel)
	case class.LostUpdate: // it depended on the other operations in the finding
		return class.Names(class.NotLinearizable, class.LostWrite, class.TimeTravel)
	}
	return nil
}

// classify returns the class of a violation. A core is too small to distinguish a lost write from a
// write that a single reader missed, so classify searches all operations on the key for what
// happened to the value. failed holds the writes that were reported as failed.
func classify(all, failed []register.Op, p *provenCore, converged convergence) classification {
	v := determineClass(all, failed, p, converged)
	v.formerly = append(v.formerly, formerNames(v.class)...)
	return v
}

// convergence reports whether the cluster had time to converge between a change and a read.
type convergence func(changed, read int64) bool

// determineClass tries the classes from the most specific to the most general.
func determineClass(
	all, failed []register.Op, p *provenCore, converged convergence,
) classification {
	v := classification{class: class.NotLinearizable, contradictedBy: -1, failedWrite: -1, witness: -1}
	x := &all[p.step]
	switch x.Kind {
	case register.Impossible, register.Miss:
		v.class = class.SpuriousCASFailure
		return v
	case register.Write:
		return v
	}
	if v.failedWrite = abortedWrite(all, failed, p); v.failedWrite >= 0 {
		v.class = class.AbortedRead
		return v
	}
	if !hasWriter(all, p.step) {
		v.class = class.PhantomValue
		return v
	}
	if v.contradictedBy = conflictingCAS(all, p); v.contradictedBy >= 0 {
		v.class = class.ConflictingCAS
		return v
	}
	if v.contradictedBy = supersededBy(all, p); v.contradictedBy < 0 {
		if v.contradictedBy = disagreeingRead(all, p); v.contradictedBy >= 0 {
			v.class, v.formerly = class.StaleRead, class.Names(class.NotLinearizable)
		}
		return v
	}
	newer := all[v.contradictedBy].B
	if !all[v.contradictedBy].Mutates() {
		newer = all[v.contradictedBy].A
	}
	v.class, v.witness = classOfStale(all, x, newer, converged)
	return v
}

// abortedWrite returns the index of a write that was reported as failed and wrote what the step
// found. Either no other operation had begun to write that value, or the proof no longer holds if
// the failed write took effect while it was under way. It returns -1 if there is no such write.
func abortedWrite(all, failed []register.Op, p *provenCore) int32 {
	x := &all[p.step]
	best := int32(-1) // the last failed write called before the step returned
	for i := range failed {
		if f := &failed[i]; f.Mutates() && f.B == x.A && f.Call <= x.Ret &&
			(best < 0 || f.Call > failed[best].Call) {
			best = int32(i)
		}
	}
	if best < 0 || !hasWriter(all, p.step) {
		return best
	}
	if !proves(all, p.core) {
		return -1
	}
	happened := failed[best]
	if slices.ContainsFunc(all, func(o register.Op) bool {
		return o.Mutates() && !o.Maybe && o.B != x.A && o.Call > happened.Ret && o.Ret < x.Call
	}) {
		return -1 // even if the failed write had happened, a later write would have replaced its value
	}
	happened.Maybe, happened.Ret = true, register.Never
	if proves(append(slices.Clone(all), happened), p.core) {
		return -1
	}
	return best
}

// hasWriter reports whether a write of the value that operation i found had begun before i
// returned.
func hasWriter(all []register.Op, i int32) bool {
	x := &all[i]
	return x.A == register.Absent || slices.ContainsFunc(all, func(o register.Op) bool {
		return o.Mutates() && o.B == x.A && o.Call <= x.Ret && o.ID != x.ID
	})
}

// conflictingCAS returns another cas that replaced the same value as the step, or -1.
func conflictingCAS(all []register.Op, p *provenCore) int32 {
	x := &all[p.step]
	for _, i := range p.pivots {
		o := &all[i]
		if x.Kind == register.CAS && o.Kind == register.CAS && !o.Maybe && i != p.step && o.A == x.A {
			return i
		}
	}
	return -1
}

// disagreeingRead applies if the step is a read. It returns a read of the core that found a
// different value, although every write of the core had ended before the later of the two reads
// began. One of the two reads is then stale. It returns -1 if there is no such read.
func disagreeingRead(all []register.Op, p *provenCore) int32 {
	x := &all[p.step]
	for _, i := range p.core {
		o := &all[i]
		if x.Kind == register.Read && o.Kind == register.Read && o.A != x.A &&
			!slices.ContainsFunc(p.core, func(j int32) bool {
				return all[j].Mutates() && (all[j].Maybe || all[j].Ret >= max(o.Call, x.Call))
			}) {
			return i
		}
	}
	return -1
}

// supersededBy returns the first operation of the core that had replaced the step's value before
// the step was called, or else an operation that had already found another value.
func supersededBy(all []register.Op, p *provenCore) int32 {
	x := &all[p.step]
	shows := func(o *register.Op) bool {
		v, observes := o.Observes()
		return !o.Maybe && (observes && v == x.A || o.Mutates() && o.B == x.A)
	}
	known := int64(math.MaxInt64) // from then on the value that the step found was certainly there
	if x.A == register.Absent {
		known = math.MinInt64
	}
	for _, i := range p.core {
		if o := &all[i]; i != p.step && shows(o) {
			known = min(known, o.Ret)
		}
	}
	return firstReplacing(all, x, p.pivots, known)
}

// firstReplacing returns the first operation in among that overwrote the value that x found,
// between the time since and the call of x. Failing that, it returns the first read that had found
// another value before x was called, or -1.
func firstReplacing(all []register.Op, x *register.Op, among []int32, since int64) int32 {
	best := int32(-1)
	for _, i := range among {
		o := &all[i]
		if o.Maybe || o.Ret >= x.Call {
			continue
		}
		writes := o.Mutates() && o.B != x.A && o.Call > since
		if !writes && (o.Kind != register.Read || o.A == x.A) {
			continue
		}
		if best < 0 || writes && !all[best].Mutates() ||
			writes == all[best].Mutates() && o.Ret < all[best].Ret {
			best = i
		}
	}
	return best
}

// classOfStale returns the class of the operation late, a read or cas that found an old value
// although the value newer had been there before late was called. The class depends on what
// happened to newer; witness is the operation that shows what happened, or -1.
//
//   - If newer was seen after late was called, only late was behind.
//   - If late is a cas, it has overwritten newer as if that had never existed.
//   - If the old value was still found after the cluster had time to converge, newer is lost.
//   - Otherwise the replica may only have been behind.
func classOfStale(
	all []register.Op, late *register.Op, newer register.Value, converged convergence,
) (kind class.Class, witness int32) {
	written := acknowledgedAt(all, late, newer)
	if written == register.Never {
		return class.NonMonotonicRead, -1
	}
	if w := newerStaysVisible(all, late); w >= 0 {
		return class.StaleRead, w
	}
	if late.Kind == register.CAS {
		return class.LostUpdate, -1
	}
	after := func(o *register.Op) bool { return o.Call > late.Ret }
	for _, rule := range []struct {
		class class.Class
		like  func(o *register.Op) bool
	}{
		{class.StaleRead, func(o *register.Op) bool { return o.A == newer && o.Call > late.Call }},
		{class.LostWrite, func(o *register.Op) bool {
			return after(o) && o.A == late.A && converged(written, o.Call)
		}},
		{class.StaleRead, func(o *register.Op) bool { return o.A == newer }},
		{class.StaleRead, func(o *register.Op) bool { return after(o) && o.A != late.A }},
	} {
		if w := firstObserver(all, rule.like); w >= 0 {
			return rule.class, w
		}
	}
	if converged(written, late.Call) {
		return class.LostWrite, -1
	}
	return class.StaleRead, -1
}

// acknowledgedAt returns when the last write of newer was acknowledged before late was called, or
// [register.Never].
func acknowledgedAt(all []register.Op, late *register.Op, newer register.Value) int64 {
	last := register.Never
	for i := range all {
		o := &all[i]
		if o.Mutates() && !o.Maybe && o.B == newer && o.Ret < late.Call &&
			(last == register.Never || o.Ret > last) {
			last = o.Ret
		}
	}
	return last
}

// firstObserver returns the first operation that observes a value and satisfies like, or -1.
func firstObserver(all []register.Op, like func(*register.Op) bool) int32 {
	first := int32(-1)
	for i := range all {
		o := &all[i]
		if _, observes := o.Observes(); observes && !o.Maybe && like(o) &&
			(first < 0 || o.Call < all[first].Call) {
			first = int32(i)
		}
	}
	return first
}

// newerStaysVisible looks for evidence that the write which the stale operation late missed was not
// lost. It returns an operation, called after late, that found a newer value which already existed
// before late was called. It returns -1 if there is none.
func newerStaysVisible(all []register.Op, late *register.Op) int32 {
	known := register.Never // from then on the value that late found was certainly there
	if late.A == register.Absent {
		known = math.MinInt64
	}
	for i := range all {
		o := &all[i]
		v, observes := o.Observes()
		if !o.Maybe && (observes && v == late.A || o.Mutates() && o.B == late.A) {
			known = min(known, o.Ret)
		}
	}
	newer, before := map[register.Value]bool{}, map[register.Value]bool{}
	for i := range all {
		o := &all[i]
		if o.Mutates() && o.B != late.A && o.Call > known {
			newer[o.B] = true
		}
		if o.Maybe || o.Ret >= late.Call {
			continue
		}
		if v, observes := o.Observes(); observes {
			before[v] = true
		}
		if o.Mutates() {
			before[o.B] = true
		}
	}
	return firstObserver(all, func(o *register.Op) bool {
		return o.Call > late.Call && newer[o.A] && before[o.A]
	})
}

// proves reports whether core is a proof about ops.
func proves(ops []register.Op, core []int32) bool {
	return proof.NewVerifier(ops, decisionSteps()).Proves(core)
}

// coreWithWitness returns the core together with the witness and the operations that it depends on,
// so that the core alone is given the same class as the whole history.
func (v *classification) coreWithWitness(ops []register.Op, core []int32) []int32 {
	if v.witness < 0 {
		return core
	}
	all := append(proof.NewVerifier(ops, decisionSteps()).Closure([]int32{v.witness}), core...)
	slices.Sort(all)
	return slices.Compact(all)
}
