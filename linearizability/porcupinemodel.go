package linearizability

import (
	"context"
	"reflect"
	"strconv"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// DecideModel decides operations with a model written for porcupine, and gives the same verdict as
// porcupine.CheckOperations. If the model partitions the operations, the result is that of the
// first partition that is not legal.
//
// If the result is Illegal, its Core holds indexes into ops of operations that cannot all have
// happened. If it is Legal, its Order is set only if there is a single partition.
func DecideModel(
	ctx context.Context, model porcupine.Model, ops []porcupine.Operation, budget register.Budget,
) Decision {
	indexed := make([]porcupine.Operation, len(ops))
	for i, o := range ops {
		o.Metadata = i
		indexed[i] = o
	}
	parts := [][]porcupine.Operation{indexed}
	if model.Partition != nil {
		parts = model.Partition(indexed)
	}
	result := Decision{Decision: register.Decision{Answer: register.Legal}}
	for _, part := range parts {
		indexes := make([]int32, len(part))
		for i := range part {
			indexes[i] = int32(part[i].Metadata.(int))
		}
		m, in := convertPorcupine(model, part)
		d := decideObject(ctx, m, in, budget)
		if d.Answer == register.Illegal {
			p, _ := prove(ctx, newInvalidObject(m, in))
			d.Core = p.core
			for i, p := range d.Core {
				d.Core[i] = int32(in[p].id)
			}
		}
		d.restoreIndexes(indexes)
		d.Steps += result.Steps
		if d.Answer != register.Legal {
			return d
		}
		if len(parts) > 1 {
			d.Order = nil
		}
		result = d
	}
	return result
}

// convertPorcupine converts a porcupine model and its operations. It numbers the states and
// operations, and uses the numbers as the strings of the new model.
func convertPorcupine(from porcupine.Model, ops []porcupine.Operation) (*Model, []objectOp) {
	states := interner{hash: from.Hash, equal: from.Equal}
	calls := interner{}
	step := from.StepContext
	if step == nil {
		step = func(_ context.Context, state, in, out any) (bool, any) {
			return from.Step(state, in, out)
		}
	}
	m := &Model{Name: "porcupine", Init: states.intern(from.Init())}
	m.Step = func(state string, op *Operation) []string {
		o := calls.get(op.Arg).([2]any)
		if ok, next := step(context.Background(), states.get(state), o[0], o[1]); ok {
			return []string{states.intern(next)}
		}
		return nil
	}
	in := make([]objectOp, len(ops))
	for i, o := range ops {
		in[i] = objectOp{
			Operation: Operation{Arg: calls.intern([2]any{o.Input, o.Output})},
			call:      o.Call, ret: min(o.Return, register.Never-1), id: i,
		}
	}
	return m, in
}

// interner assigns IDs to values, so that equal values get the same ID. An ID is an index in
// decimal, since the states of a [Model] are strings.
type interner struct {
	values  []any
	buckets map[any][]int    // indexes into values, by hash or by the value itself
	hash    func(any) uint64 // nil to use the values as map keys
	equal   func(a, b any) bool
}

func (n *interner) get(text string) any {
	i, err := strconv.Atoi(text)
	if err != nil {
		panic("linearizability: not the number of a known value: " + text)
	}
	return n.values[i]
}

func (n *interner) intern(x any) string {
	var key any
	switch {
	case n.hash != nil:
		key = n.hash(x)
	case n.equal == nil && reflect.ValueOf(x).Comparable():
		key = x
	}
	for _, i := range n.buckets[key] {
		if n.equal != nil && n.equal(n.values[i], x) || n.equal == nil && key != nil && n.values[i] == x {
			return strconv.Itoa(i)
		}
	}
	if n.buckets == nil {
		n.buckets = map[any][]int{}
	}
	n.buckets[key] = append(n.buckets[key], len(n.values))
	n.values = append(n.values, x)
	return strconv.Itoa(len(n.values) - 1)
}
