package linearizability

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

// TestMinimizedIsIllegal checks that a minimized history is still illegal, and that it cannot be
// weakened further.
func TestMinimizedIsIllegal(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 8))
	all := families()
	minimized := 0
	for round := range 4000 {
		ops := all[round%len(all)].random(rng, 2+rng.IntN(9))
		d := Decide(t.Context(), ops, DefaultBudget())
		if d.Answer != register.Illegal {
			continue
		}
		minimized++
		core := Minimize(t.Context(), ops, d.Core)
		if !impossible(core) {
			t.Fatalf("%s\nis illegal, but its minimized form is not:\n%s", show(ops), show(core))
		}
		for i := range core {
			if core[i].Maybe {
				continue
			}
			all := newMinimizer(t.Context(), newInvalidRegister(core))
			known := slices.DeleteFunc(all.returned(), func(k int32) bool { return int(k) == i })
			if less, _ := newInvalidRegister(core).weakened(all.base, known); impossible(less) {
				t.Fatalf("operation %d is not needed in\n%s", i, show(core))
			}
		}
	}
	if minimized < 500 {
		t.Errorf("only %d were illegal: this tests nothing", minimized)
	}
}

// TestPlantedStaleRead plants a stale read in long correct histories. It must be found, and the
// finding must contain it and be small.
func TestPlantedStaleRead(t *testing.T) {
	for _, p := range []simulate.Params{
		{Ops: 20_000, Clients: 20, Keys: 1, Reads: .5, Indeterminate: .01},
		{Ops: 20_000, Clients: 5, Keys: 1, Reads: .5, CAS: .3, Indeterminate: .05, Tells: true},
		{Ops: 20_000, Clients: 10, Keys: 1, Reads: .5, CAS: .3},
	} {
		for seed := range uint64(5) {
			p.Seed, p.Stale = seed+1, false
			right := simulate.Run(p)[0]
			if d := Decide(t.Context(), right, DefaultBudget()); d.Answer != register.Legal {
				t.Fatalf("%+v: nothing was planted, and it is %v", p, d.Answer)
			}
			p.Stale = true
			ops := simulate.Run(p)[0]
			planted := -1
			for i := range ops {
				if ops[i] != right[i] {
					planted = i
				}
			}
			d := Decide(t.Context(), ops, DefaultBudget())
			if d.Answer != register.Illegal {
				t.Errorf("%+v: operation %d was planted, and it is %v", p, planted, d.Answer)
				continue
			}
			core := Minimize(t.Context(), ops, d.Core)
			if illegal, decided := certify.Illegal(core, 1<<20); !illegal || !decided {
				t.Errorf("%+v: the core is not illegal:\n%s", p, show(core))
			}
			named := false
			for i := range core {
				named = named || core[i].ID == int32(planted)
			}
			if !named || len(core) > 5 {
				t.Errorf("%+v: want operation %d and no more than 5 of them, got\n%s", p, planted,
					show(core))
			}
		}
	}
}

// impossible reports whether trying every order of a few operations finds none.
func impossible(ops []register.Op) bool {
	illegal, decided := certify.Illegal(ops, 1<<22)
	return illegal && decided
}
