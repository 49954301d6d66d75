package linearizability

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/internal/object"
	"github.com/raftcheck/raftcheck/linearizability/internal/search"
	"github.com/raftcheck/raftcheck/linearizability/internal/zone"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Decision is the result for the operations on one register.
type Decision struct {
	register.Decision
	// Engine is the engine that decided, or the last engine that tried.
	Engine string
}

// DefaultBudget is enough for runs of several minutes, without using up the memory of a machine.
func DefaultBudget() register.Budget {
	return register.Budget{
		Steps: int64(limit.SearchSteps.Value()), Bytes: int64(limit.SearchBytes.Value()),
	}
}

// Decide reports whether the operations have a sequential order in which each takes effect between
// its call and its return. It tries several engines, the cheapest first:
//
//	normalise ─► zones ─► search
//
// A Legal decision comes with an order, which is checked by replaying it; an Illegal decision comes
// with operations that cannot all have happened. The result is Undecided if the order cannot be
// replayed, or if an operation is invalid, for example because it returns before it is called.
func Decide(ctx context.Context, ops []register.Op, budget register.Budget) Decision {
	for i := range ops {
		if err := ops[i].Valid(); err != nil {
			return Decision{register.Decision{Reason: err.Error()}, "normalise"}
		}
		if ops[i].Kind == register.Impossible {
			return Decision{register.Decision{
				Answer: register.Illegal, Core: []int32{int32(i)},
			}, "normalise"}
		}
	}
	d := Decision{zone.Decide(ops), "zones"}
	if d.Answer != register.Undecided {
		return d.certified(ops)
	}
	normalized, kept := ops, []int32(nil)
	if !register.HasMiss(ops) {
		normalized, kept = register.Normalize(ops)
	}
	steps := d.Steps
	d = decideBySearch(ctx, normalized, budget)
	d.restoreIndexes(kept)
	d.Steps += steps
	return d.certified(ops)
}

// decideBySearch runs the engines that make no assumptions about the history. The register search
// is faster, but does not start if too many operations are concurrent.
func decideBySearch(ctx context.Context, ops []register.Op, budget register.Budget) Decision {
	d := Decision{search.Decide(ctx, ops, budget), "search"}
	if d.Answer != register.Undecided || d.Steps > 0 {
		return d
	}
	in := make([]object.Op, len(ops))
	classes, effects := map[register.Op]int32{}, []register.Op{}
	for i := range ops {
		o := &ops[i]
		effect := register.Op{Kind: o.Kind, A: o.A, B: o.B}
		class, known := classes[effect]
		if !known {
			class = int32(len(effects))
			classes[effect], effects = class, append(effects, effect)
		}
		in[i] = object.Op{Call: o.Call, Ret: o.Ret, Class: class, Observer: !o.Mutates(), Maybe: o.Maybe}
	}
	return Decision{object.Decide(ctx, in, func(s object.State, class int32) []object.State {
		next, ok := effects[class].Step(register.Value(s))
		if !ok {
			return nil
		}
		return []object.State{object.State(next)}
	}, budget), "search"}
}

// restoreIndexes converts indexes into the normalized operations to indexes into the original
// operations.
func (d *Decision) restoreIndexes(kept []int32) {
	if kept == nil {
		return
	}
	for i := range d.Order {
		d.Order[i] = kept[d.Order[i]]
	}
	for i := range d.Core {
		d.Core[i] = kept[d.Core[i]]
	}
}

// certified replays the order of a Legal decision. If the order is wrong, the engine has a bug, and
// the result is Undecided.
func (d Decision) certified(ops []register.Op) Decision {
	if d.Answer != register.Legal {
		return d
	}
	if err := certify.Legal(ops, d.Order); err != nil {
		d.Answer, d.Order = register.Undecided, nil
		d.Reason = "the order that was found is wrong: " + err.Error()
	}
	return d
}
