// Package proof decides whether a few operations on a register prove that the whole history they
// come from is impossible.
//
// These few operations are called a core. A core is a proof if it has no valid order, whichever
// other operations of the history are added to it as they were recorded. For example, the sequence
// "write 1, write 2, read 1" is a proof, unless another operation may have written 1 again in time.
//
// It is not necessary to try each subset of the other operations: all that they can do is leave one
// of their values in the register. [Verifier.Proves] tracks, from event to event, the values that
// the register can hold for each subset of the core's open operations that have taken effect. Other
// operations may take effect more than once in this model, so it can miss a proof, but everything
// that it accepts is a proof.
//
// A core is closed if it contains all operations that its operations depend on, see
// [Verifier.Closure].
package proof

import (
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

const none = -1

// Verifier checks proofs about the operations on one register. It must be used by one goroutine.
type Verifier struct {
	ops []register.Op
	// The writers of each value form a linked list. lastWriter holds, by value, the index of its last
	// writer. previousWriter holds, by operation, the previous writer of the same value.
	lastWriter, previousWriter []int32
	steps                      int64 // the remaining budget
}

// NewVerifier returns a Verifier that gives up after this many steps in total.
func NewVerifier(ops []register.Op, steps int64) *Verifier {
	maxValue := register.Absent
	for i := range ops {
		maxValue = max(maxValue, ops[i].A, ops[i].B)
	}
	vf := &Verifier{
		ops: ops, lastWriter: make([]int32, maxValue+1), previousWriter: make([]int32, len(ops)),
		steps: steps,
	}
	for v := range vf.lastWriter {
		vf.lastWriter[v] = none
	}
	for i := range ops {
		if o := &ops[i]; o.Mutates() {
			vf.previousWriter[i] = vf.lastWriter[o.B]
			vf.lastWriter[o.B] = int32(i)
		}
	}
	return vf
}

// Writer returns the operation that operation i depends on: the one that wrote the value that i
// found, or with which a compare-and-set was refused. If there are several, it is the last one that
// was called before i returned; if none was called by then, it is the first later one. It returns
// -1 if there is none, as for the initial value.
func (vf *Verifier) Writer(i int32) int32 {
	early, late := int32(none), int32(none)
	vf.writers(i, func(w int32) {
		call := vf.ops[w].Call
		isEarly := call <= vf.ops[i].Ret
		switch {
		case isEarly && (early == none || call > vf.ops[early].Call):
			early = w
		case !isEarly && (late == none || call < vf.ops[late].Call):
			late = w
		}
	})
	if early == none && vf.ops[i].A != register.Absent {
		return late
	}
	return early
}

// writers calls visit for each operation that may have written the value of operation i.
func (vf *Verifier) writers(i int32, visit func(w int32)) {
	if vf.ops[i].Kind == register.Write {
		return
	}
	for w := vf.lastWriter[vf.ops[i].A]; w != none; w = vf.previousWriter[w] {
		if w != i {
			visit(w)
		}
	}
}

// Closure returns core with the operations that it depends on, directly and indirectly, sorted by
// index.
func (vf *Verifier) Closure(core []int32) []int32 {
	return TransitiveClosure(core, func(i int32, add func(int32)) {
		if w := vf.Writer(i); w != none {
			add(w)
		}
	})
}

// WideClosure is like Closure, but includes every operation that may have written a value.
func (vf *Verifier) WideClosure(core []int32) []int32 {
	return TransitiveClosure(core, func(i int32, add func(int32)) { vf.writers(i, add) })
}

// TransitiveClosure returns the transitive closure of core, sorted by index. dependencies calls add
// for each operation that operation i depends on.
func TransitiveClosure(core []int32, dependencies func(i int32, add func(int32))) []int32 {
	all := make(map[int32]bool, 2*len(core))
	todo := slices.Clone(core)
	add := func(i int32) { todo = append(todo, i) }
	for len(todo) > 0 {
		i := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if !all[i] {
			all[i] = true
			dependencies(i, add)
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// Proves reports whether core, given as indexes of operations, is certainly a proof.
func (vf *Verifier) Proves(core []int32) bool {
	if vf.steps <= 0 || len(core) == 0 {
		return false
	}
	inCore := make(map[int32]bool, len(core))
	for _, i := range core {
		inCore[i] = true
	}
	// x describes the register to the general search in [Object.Proves].
	x := &Object{
		Times:    func(i int32) (call, ret int64) { return vf.ops[i].Call, vf.ops[i].Ret },
		Observes: func(i int32) bool { return !vf.ops[i].Mutates() },
		Step: func(next []uint32, v uint32, i int32) []uint32 {
			if to, ok := vf.ops[i].Step(register.Value(v)); ok {
				next = append(next, uint32(to))
			}
			return next
		},
		Twins: func(i, j int32) bool {
			a, b := &vf.ops[i], &vf.ops[j]
			return a.Maybe && b.Maybe && a.Kind == b.Kind && a.A == b.A && a.B == b.B
		},
	}
	// Sort the relevant writers outside the core by time. Those that returned before the core began
	// give the values from which it may start. Those that overlap the core go into others.
	first, last := x.span(core)
	from := []uint32{uint32(register.Absent)}
	var others []int32
	needed := vf.visitWriters(core, func(i int32, written register.Value) {
		switch o := &vf.ops[i]; {
		case inCore[i] || o.Call > last:
			return
		case o.Ret < first:
			from = append(from, uint32(written))
		default:
			others = append(others, i)
		}
	})
	x.Other = func(next []uint32, v uint32, i int32) []uint32 {
		o := &vf.ops[i]
		switch {
		case o.Kind == register.CAS && o.A != register.Value(v):
			return next
		case !needed[o.B]:
			return append(next, otherValue)
		}
		return append(next, uint32(o.B))
	}
	return x.Proves(core, others, from, &vf.steps)
}

// otherValue stands for all values that no operation of the core depends on.
const otherValue = math.MaxUint32

// visitWriters finds the values that matter to the core, and returns them as needed: the values
// that the core reads or expects, and the values that a cas needs to produce one of them. It calls
// visit for each writer of a needed value. If the core contains a Miss, which any other value
// satisfies, it also calls visit for all other writers, with otherValue.
func (vf *Verifier) visitWriters(
	core []int32, visit func(i int32, written register.Value),
) (needed map[register.Value]bool) {
	needed = map[register.Value]bool{}
	var todo []register.Value
	need := func(v register.Value) {
		if !needed[v] {
			needed[v] = true
			todo = append(todo, v)
		}
	}
	hasMiss := false
	for _, i := range core {
		if o := &vf.ops[i]; o.Kind != register.Write {
			need(o.A)
			hasMiss = hasMiss || o.Kind == register.Miss
		}
	}
	// Any cas may write a value that satisfies a Miss. But a cas applies only to the value that it
	// expects, so that value must not be merged into otherValue.
	for i := range vf.ops {
		if o := &vf.ops[i]; hasMiss && o.Kind == register.CAS {
			need(o.A)
		}
	}
	for len(todo) > 0 {
		v := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for w := vf.lastWriter[v]; w != none; w = vf.previousWriter[w] {
			vf.steps--
			if o := &vf.ops[w]; o.Kind == register.CAS {
				need(o.A)
			}
			visit(w, v)
		}
	}
	if hasMiss {
		for i := range vf.ops {
			if o := &vf.ops[i]; o.Mutates() && !needed[o.B] {
				visit(int32(i), otherValue)
			}
		}
		vf.steps -= int64(len(vf.ops))
	}
	return needed
}
