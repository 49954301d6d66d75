package linearizability

import (
	"context"
	"reflect"
	"strconv"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// DecideModel decides operations with a model written for porcupine, and gives the same answer as
// porcupine.CheckOperations. If the model partitions the operations, the result is that of the
// first partition that is not legal.
//
// The core of an Illegal holds indexes into ops, of operations that cannot all have happened. The
// order of a Legal is only set if there is one partition.
func DecideModel(
	ctx context.Context, model porcupine.Model, ops []porcupine.Operation, budget register.Budget,
) Decision {
	places := make([]porcupine.Operation, len(ops))
	for i, o := range ops {
		o.Metadata = i
		places[i] = o
	}
	parts := [][]porcupine.Operation{places}
	if model.Partition != nil {
		parts = model.Partition(places)
	}
	all := Decision{Decision: register.Decision{Answer: register.Legal}}
	for _, part := range parts {
		at := make([]int32, len(part))
		for i := range part {
			at[i] = int32(part[i].Metadata.(int))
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
		d.restore(at)
		d.Steps += all.Steps
		if d.Answer != register.Legal {
			return d
		}
		if len(parts) > 1 {
			d.Order = nil
		}
		all = d
	}
	return all
}

// convertPorcupine converts a porcupine model and its operations. It numbers the states and
// operations, and uses the numbers as the strings of the new model.
func convertPorcupine(from porcupine.Model, ops []porcupine.Operation) (*Model, []generalOp) {
	states := numbers{hash: from.Hash, equal: from.Equal}
	does := numbers{}
	step := from.StepContext
	if step == nil {
		step = func(_ context.Context, state, in, out any) (bool, any) {
			return from.Step(state, in, out)
		}
	}
	m := &Model{Name: "porcupine", Init: states.of(from.Init())}
	m.Step = func(state string, op *Operation) []string {
		o := does.get(op.Arg).([2]any)
		if ok, next := step(context.Background(), states.get(state), o[0], o[1]); ok {
			return []string{states.of(next)}
		}
		return nil
	}
	in := make([]generalOp, len(ops))
	for i, o := range ops {
		in[i] = generalOp{
			Operation: Operation{Arg: does.of([2]any{o.Input, o.Output})},
			call:      o.Call, ret: min(o.Return, register.Never-1), id: i,
		}
	}
	return m, in
}

// numbers assigns the same number, as a text, to equal values.
type numbers struct {
	all   []any
	at    map[any][]int
	hash  func(any) uint64 // nil to use the values as map keys
	equal func(a, b any) bool
}

func (n *numbers) get(text string) any {
	i, err := strconv.Atoi(text)
	if err != nil {
		panic("linearizability: not the number of a known value: " + text)
	}
	return n.all[i]
}

func (n *numbers) of(x any) string {
	var key any
	switch {
	case n.hash != nil:
		key = n.hash(x)
	case n.equal == nil && reflect.ValueOf(x).Comparable():
		key = x
	}
	for _, i := range n.at[key] {
		if n.equal != nil && n.equal(n.all[i], x) || n.equal == nil && key != nil && n.all[i] == x {
			return strconv.Itoa(i)
		}
	}
	if n.at == nil {
		n.at = map[any][]int{}
	}
	n.at[key] = append(n.at[key], len(n.all))
	n.all = append(n.all, x)
	return strconv.Itoa(len(n.all) - 1)
}
