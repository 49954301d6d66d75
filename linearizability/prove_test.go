package linearizability

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/simulate"
)

// TestCoreStaysImpossible checks the guarantees of a core: with any of the other operations added,
// as they were recorded, trying every order finds none. A value that was found comes with its
// write, if the history has one, and until the step returned there is an order.
func TestCoreStaysImpossible(t *testing.T) {
	rng := rand.New(rand.NewPCG(31, 8))
	all := families()
	proofs, sizes := 0, map[int]int{}
	for round := range roundsOf(t) / 2 {
		f := all[round%len(all)]
		ops := f.random(rng, 2+rng.IntN(7))
		d := Decide(t.Context(), ops, DefaultBudget())
		if d.Answer != register.Illegal {
			continue
		}
		proofs++
		s := newInvalidRegister(ops)
		p, _ := prove(t.Context(), s)
		sizes[len(p.core)]++
		if wrong := refute(ops, p.core); wrong != "" {
			t.Fatalf("round %d, %+v: %s; core %v, pivots %v, step %d of\n%s", round, f, wrong, p.core,
				p.pivots, p.step, show(ops))
		}
		if !slices.Contains(p.core, p.step) || !p.hasOrderBeforeStep(s, p.core) {
			t.Fatalf("round %d: core %v is impossible before its step %d\n%s", round, p.core, p.step,
				show(ops))
		}
	}
	t.Logf("%d proofs, by size: %v", proofs, sizes)
	if proofs < 1000 {
		t.Errorf("only %d were illegal: this tests little", proofs)
	}
}

// TestPlantedViolationsAreProven plants a stale read in histories of a correct store. The finding
// must contain it, be small, and stay impossible with any of a sample of the other operations.
func TestPlantedViolationsAreProven(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 12))
	proofs, largest := 0, 0
	for seed := range uint64(2000) {
		p := simulate.Params{Ops: 45, Clients: 2 + int(seed%3), Keys: 1, Reads: .5, Seed: seed,
			Stale: true, Indeterminate: .02}
		switch seed % 4 {
		case 1:
			p.CAS = .3
		case 2:
			p.CAS, p.Tells = .4, true
		case 3:
			p.Values = 4
		}
		ops := simulate.Run(p)[0]
		d := Decide(t.Context(), ops, DefaultBudget())
		if d.Answer != register.Illegal {
			continue // no stale read could be planted
		}
		proofs++
		got, _ := prove(t.Context(), newInvalidRegister(ops))
		largest = max(largest, len(got.core))
		for range 8 {
			few := sample(rng, ops, got.core)
			if illegal, decided := certify.Illegal(few, 1<<22); decided && !illegal {
				t.Fatalf("%+v: core %v is possible with\n%s", p, got.core, show(few))
			}
		}
	}
	t.Logf("%d proofs, the largest with %d operations", proofs, largest)
	if proofs < 1000 {
		t.Errorf("only %d were illegal: this tests little", proofs)
	}
}

// sample returns the core of ops with a random share of the other operations.
func sample(rng *rand.Rand, ops []register.Op, core []int32) (few []register.Op) {
	share := rng.IntN(101)
	for i := range ops {
		if slices.Contains(core, int32(i)) || rng.IntN(100) < share {
			few = append(few, ops[i])
		}
	}
	return few
}

// refute returns the reason why core, given as indexes into ops, is not a proof, or "".
func refute(ops []register.Op, core []int32) string {
	var with, others []register.Op
	for i := range ops {
		if slices.Contains(core, int32(i)) {
			with = append(with, ops[i])
		} else {
			others = append(others, ops[i])
		}
	}
	for i := range with {
		v := with[i].A
		writes := func(o register.Op) bool { return o.Mutates() && o.B == v && o.ID != with[i].ID }
		if with[i].Kind != register.Write && v != register.Absent && slices.ContainsFunc(ops, writes) &&
			!slices.ContainsFunc(with, writes) {
			return "nothing in it writes " + with[i].String()
		}
	}
	for choice := range 1 << len(others) {
		some := slices.Clone(with)
		for i := range others {
			if choice>>i&1 == 1 {
				some = append(some, others[i])
			}
		}
		if illegal, decided := certify.Illegal(some, 1<<20); !illegal || !decided {
			return "it is possible with\n" + show(some[len(with):])
		}
	}
	return ""
}

// TestVerdictComesBeforeItsProof checks that a verdict is not lost when its proof takes too long.
func TestVerdictComesBeforeItsProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		slow := subject{key: "k", operations: 7}
		slow.explain = func(ctx context.Context) (check.Finding, bool) {
			<-ctx.Done()
			return check.Finding{}, false
		}
		d := subjectDecision{Decision: Decision{Decision: register.Decision{Answer: register.Illegal}}}
		res := conclude(ctx, []subject{slow}, []subjectDecision{d}, "keys")
		if res.Validity != check.Invalid || res.Findings[0].Class != "not linearizable" {
			t.Errorf("%v: %+v", res.Validity, res.Findings)
		}
		if ctx.Err() != nil {
			t.Error("no time is left for the other checkers")
		}
	})
}
