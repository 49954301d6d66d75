// Package proof decides whether a few operations on a register prove that the whole history they
// come from is impossible.
//
// A core is a proof if it is impossible together with any other operations of the history, each as
// it was recorded. So all others are treated as operations that may be left out. It is not
// necessary to try each subset of them: all that they can do at a moment is leave one of their
// values in the register. [Judge.Proves] tracks, from event to event, the values that the register
// can hold for each subset of the core's open operations that have taken effect. Other operations
// may take effect more than once in this model, so it can miss a proof, but everything that it
// accepts is a proof.
//
// A core is closed if it contains all operations that its operations depend on, see [Judge.Close].
package proof

import (
	"maps"
	"math"
	"slices"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

const none = -1

// Judge checks proofs about the operations on one register. It must be used by one goroutine.
type Judge struct {
	ops []register.Op
	// last holds for each value the index of the last mutator that writes it, and before for each
	// mutator the previous one that writes the same value.
	last, before []int32
	steps        int64
}

// NewJudge returns a Judge that gives up after this many steps in total.
func NewJudge(ops []register.Op, steps int64) *Judge {
	top := register.Absent
	for i := range ops {
		top = max(top, ops[i].A, ops[i].B)
	}
	j := &Judge{
		ops: ops, last: make([]int32, top+1), before: make([]int32, len(ops)), steps: steps,
	}
	for v := range j.last {
		j.last[v] = none
	}
	for i := range ops {
		if o := &ops[i]; o.Mutates() {
			j.before[i], j.last[o.B] = j.last[o.B], int32(i)
		}
	}
	return j
}

// Writer returns the operation that operation i depends on: the one that wrote the value that i
// found, or with which a compare-and-set was refused. If there are several, it is the last one that
// was called before i returned; if none was called by then, it is the first later one. It returns
// -1 if there is none, as for the initial value.
func (j *Judge) Writer(i int32) int32 {
	early, late := int32(none), int32(none)
	j.writers(i, func(w int32) {
		switch call := j.ops[w].Call; {
		case call <= j.ops[i].Ret && (early == none || call > j.ops[early].Call):
			early = w
		case call > j.ops[i].Ret && (late == none || call < j.ops[late].Call):
			late = w
		}
	})
	if early == none && j.ops[i].A != register.Absent {
		return late
	}
	return early
}

// writers calls visit for each operation that may have written the value of operation i.
func (j *Judge) writers(i int32, visit func(w int32)) {
	if j.ops[i].Kind == register.Write {
		return
	}
	for w := j.last[j.ops[i].A]; w != none; w = j.before[w] {
		if w != i {
			visit(w)
		}
	}
}

// Close returns core with the operations that it depends on, directly and indirectly, sorted by
// index.
func (j *Judge) Close(core []int32) []int32 {
	return Closed(core, func(i int32, add func(int32)) {
		if w := j.Writer(i); w != none {
			add(w)
		}
	})
}

// CloseWide is like Close, but includes every operation that may have written a value.
func (j *Judge) CloseWide(core []int32) []int32 {
	return Closed(core, func(i int32, add func(int32)) { j.writers(i, add) })
}

// Closed returns the transitive closure of core, sorted by index. dependencies calls add for each
// operation that operation i depends on.
func Closed(core []int32, dependencies func(i int32, add func(int32))) []int32 {
	all := make(map[int32]bool, 2*len(core))
	todo := slices.Clone(core)
	add := func(i int32) { todo = append(todo, i) }
	for len(todo) > 0 {
		i := todo[len(todo)-1]
		if todo = todo[:len(todo)-1]; !all[i] {
			all[i] = true
			dependencies(i, add)
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// Proves reports whether core, given as indexes of operations, is certainly a proof.
func (j *Judge) Proves(core []int32) bool {
	if j.steps <= 0 || len(core) == 0 {
		return false
	}
	mine := make(map[int32]bool, len(core))
	for _, i := range core {
		mine[i] = true
	}
	x := &Object{
		Times:    func(i int32) (call, ret int64) { return j.ops[i].Call, j.ops[i].Ret },
		Observes: func(i int32) bool { return !j.ops[i].Mutates() },
		Step: func(next []uint32, v uint32, i int32) []uint32 {
			if to, ok := j.ops[i].Step(register.Value(v)); ok {
				next = append(next, uint32(to))
			}
			return next
		},
	}
	first, last := x.span(core)
	from := []uint32{uint32(register.Absent)}
	var others []int32
	needed := j.visitWriters(core, func(i int32, leaves register.Value) {
		switch o := &j.ops[i]; {
		case mine[i] || o.Call > last:
		case o.Ret < first:
			from = append(from, uint32(leaves))
		default:
			others = append(others, i)
		}
	})
	x.Other = func(next []uint32, v uint32, i int32) []uint32 {
		o := &j.ops[i]
		switch {
		case o.Kind == register.CAS && o.A != register.Value(v):
			return next
		case !needed[o.B]:
			return append(next, otherValue)
		}
		return append(next, uint32(o.B))
	}
	return x.Proves(core, others, from, &j.steps)
}

// otherValue stands for all values that no operation of the core depends on.
const otherValue = math.MaxUint32

// visitWriters calls visit for each mutator that can write a value needed by the core or by another
// such mutator, with that value. If the core contains a Miss, which any other value satisfies, it
// calls visit for all other mutators too. needed holds the needed values.
func (j *Judge) visitWriters(
	core []int32, visit func(i int32, leaves register.Value),
) (needed map[register.Value]bool) {
	needed = map[register.Value]bool{}
	var todo []register.Value
	need := func(v register.Value) {
		if !needed[v] {
			needed[v] = true
			todo = append(todo, v)
		}
	}
	missed := false
	for _, i := range core {
		if o := &j.ops[i]; o.Kind != register.Write {
			need(o.A)
			missed = missed || o.Kind == register.Miss
		}
	}
	for i := range j.ops {
		if o := &j.ops[i]; missed && o.Kind == register.CAS {
			need(o.A)
		}
	}
	for len(todo) > 0 {
		v := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for w := j.last[v]; w != none; w = j.before[w] {
			j.steps--
			if o := &j.ops[w]; o.Kind == register.CAS {
				need(o.A)
			}
			visit(w, v)
		}
	}
	if missed {
		for i := range j.ops {
			if o := &j.ops[i]; o.Mutates() && !needed[o.B] {
				visit(int32(i), otherValue)
			}
		}
		j.steps -= int64(len(j.ops))
	}
	return needed
}
