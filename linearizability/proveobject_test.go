package linearizability

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/linearizability/internal/object"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// TestObjectCoreStaysImpossible is [TestCoreStaysImpossible] for objects of any kind.
func TestObjectCoreStaysImpossible(t *testing.T) {
	var models []Model
	for _, m := range Models() {
		if !m.isRegister {
			models = append(models, m)
		}
	}
	rng := rand.New(rand.NewPCG(12, 4))
	proofs := map[string]int{}
	for round := range roundsOf(t) / 12 {
		m := &models[round%len(models)]
		ops := randomObject(rng, m, 2+rng.IntN(6))
		if decideObject(t.Context(), m, ops, DefaultBudget()).Answer != register.Illegal {
			continue
		}
		proofs[m.Name]++
		s := newInvalidObject(m, ops)
		p, _ := prove(t.Context(), s)
		if extra := m.refute(ops, p.core); extra != nil {
			t.Fatalf("round %d, %s: core %v is possible with\n%s\nof\n%s", round, m.Name, p.core,
				showObject(extra), showObject(ops))
		}
		if !p.hasOrderBeforeStep(s, p.core) {
			t.Fatalf("round %d, %s: core %v is impossible before its step %d\n%s", round, m.Name,
				p.core, p.step, showObject(ops))
		}
	}
	t.Log(proofs)
	for _, m := range models {
		if proofs[m.Name] < 20 {
			t.Errorf("%s: only %d were illegal: this tests little", m.Name, proofs[m.Name])
		}
	}
}

// impossible reports whether trying every order of a few operations finds none.
func (m *Model) impossible(ops []objectOp) bool {
	k, in := newMachine(m, ops)
	return k.confirmIllegal(in)
}

// refute returns operations outside the core that make it possible, or nil if there are none.
func (m *Model) refute(ops []objectOp, core []int32) []objectOp {
	var with, others []objectOp
	for i := range ops {
		if slices.Contains(core, int32(i)) {
			with = append(with, ops[i])
		} else {
			others = append(others, ops[i])
		}
	}
	for choice := range 1 << len(others) {
		some := slices.Clone(with)
		for i := range others {
			if choice>>i&1 == 1 {
				some = append(some, others[i])
			}
		}
		if !m.impossible(some) {
			return some
		}
	}
	return nil
}

// TestTwoHoldersOfALock checks that a long history in which two processes hold a lock is proven
// wrong by their two operations.
func TestTwoHoldersOfALock(t *testing.T) {
	var lines []string
	for i := range 200 {
		lines = append(lines, fmt.Sprintf("0 %d-%d ok acquire x", 10*i+1, 10*i+2),
			fmt.Sprintf("0 %d-%d ok release x", 10*i+3, 10*i+4))
	}
	lines = append(lines, "0 3001-3002 ok acquire x", "1 3003-3004 ok acquire x",
		"0 3005-3006 ok release x", "1 3007-3008 ok acquire x")
	f := NewChecker(Options{Model: "mutex"}).Check(t.Context(),
		&check.Input{History: script(t, lines...)}).Findings[0]
	if len(f.Ops) != 2 || f.Time.Milliseconds() != 3003 {
		t.Errorf("got operations %v at %v: %s", f.Ops, f.Time, f.Text)
	}
}

// Each state of a list is longer than the one before, so it took many seconds to reach the limit on
// their number, for a history of three operations.
func TestReachableGivesUpEarlyOnAListThatGrows(t *testing.T) {
	for _, c := range []struct {
		name         string
		last         object.State
		most         int
		wantGivingUp bool
	}{
		{"a chain that ends is followed to its end", 50, 51, false},
		{"a chain without an end is given up", -1, 100, true},
	} {
		f := &objectFrontier{steps: decisionSteps(), step: func(s object.State, _ int32) []object.State {
			if s == c.last {
				return nil
			}
			return []object.State{s + 1}
		}}
		got := len(f.reachable(map[int32]bool{0: true}))
		if gaveUp := f.steps <= 0; got > c.most || gaveUp != c.wantGivingUp {
			t.Errorf("%s: got %d states, gave up %v; want at most %d", c.name, got, gaveUp, c.most)
		}
	}
}

// TestQueueProofNeedsNoLongSearch checks that a violation which the rules find is explained by a
// few operations, although many dequeues overlap. The clients use two queues that the history does
// not tell apart.
func TestQueueProofNeedsNoLongSearch(t *testing.T) {
	const clients, rounds = 16, 20
	rng := rand.New(rand.NewPCG(1, 2))
	queues := map[int][]string{}
	var ops []objectOp
	for i := range clients * rounds {
		now := int64(10 * i)
		o := objectOp{call: now - rng.Int64N(10*clients), ret: now + rng.Int64N(10*clients), id: i}
		o.F, o.Arg, o.Answer, o.Answered = "dequeue", "null", "null", true
		switch q := queues[i%2]; {
		case rng.IntN(2) == 0:
			o.F, o.Arg = "enqueue", strconv.Itoa(i)
			queues[i%2] = append(q, o.Arg)
		case len(q) > 0:
			o.Answer, queues[i%2] = q[0], q[1:]
		}
		o.call, o.ret = o.call+10*clients, o.ret+10*clients
		ops = append(ops, o)
	}
	for _, name := range []string{"fifo-queue", "unordered-queue"} {
		m, err := ModelNamed(name)
		if err != nil {
			t.Fatal(err)
		}
		if d := decideObject(t.Context(), m, ops, DefaultBudget()); d.Answer != register.Illegal {
			t.Fatalf("%s: got %v, want an illegal history", name, d.Answer)
		}
		r := newInvalidObject(m, slices.Clone(ops))
		p, found := prove(t.Context(), r)
		if !found || len(p.core) > 2*clients || !p.confirm(t.Context(), r) {
			t.Errorf("%s: got a core of %d operations, want a small one that is confirmed", name,
				len(p.core))
		}
	}
}
