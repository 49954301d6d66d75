package linearizability

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// logModel is a typical model written for porcupine: a list per key, with slices as states.
func logModel() porcupine.Model {
	return porcupine.Model{
		Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
			var parts [2][]porcupine.Operation
			for _, o := range ops {
				parts[o.Input.(logInput).key] = append(parts[o.Input.(logInput).key], o)
			}
			return parts[:]
		},
		Init:  func() any { return []int(nil) },
		Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
		Step: func(state, in, out any) (bool, any) {
			list := state.([]int)
			if op := in.(logInput); op.add != 0 {
				return true, append(slices.Clone(list), op.add)
			}
			return slices.Equal(list, out.([]int)), list
		},
	}
}

type logInput struct{ key, add int }

// TestDecideModelMatchesPorcupine compares the results for random operations with those of
// porcupine. The core of an illegal history must be illegal by itself.
func TestDecideModelMatchesPorcupine(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 3))
	answers := map[register.Answer]int{}
	m := logModel()
	for round := range 4000 {
		var ops []porcupine.Operation
		var lists [2][]int
		for i := range 3 + rng.IntN(8) {
			call := int64(10*i - rng.IntN(25))
			o := porcupine.Operation{ClientId: i, Call: call, Return: int64(10*i + rng.IntN(25))}
			in := logInput{key: rng.IntN(2)}
			if rng.IntN(2) == 0 {
				in.add = 1 + rng.IntN(3)
				lists[in.key] = append(slices.Clone(lists[in.key]), in.add)
			} else {
				o.Output = lists[in.key]
				if n := len(lists[in.key]); n > 0 && rng.IntN(8) == 0 {
					o.Output = lists[in.key][:n-1]
				}
			}
			o.Input = in
			ops = append(ops, o)
		}
		d := DecideModel(t.Context(), m, ops, DefaultBudget())
		answers[d.Answer]++
		if want := porcupine.CheckOperations(m, ops); want != (d.Answer == register.Legal) {
			t.Fatalf("round %d: %v, porcupine says %v of %+v", round, d.Answer, want, ops)
		}
		var core []porcupine.Operation
		for _, i := range d.Core {
			core = append(core, ops[i])
		}
		if d.Answer == register.Illegal && (len(core) == 0 || porcupine.CheckOperations(m, core)) {
			t.Fatalf("round %d: core %v of %+v", round, d.Core, ops)
		}
		if d.Answer == register.Legal && d.Core != nil {
			t.Fatalf("round %d: a legal history has the core %v", round, d.Core)
		}
	}
	if answers[register.Legal] < 500 || answers[register.Illegal] < 200 {
		t.Errorf("this tests little: %v", answers)
	}
}
