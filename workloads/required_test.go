package workloads

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
)

// firstSuccesses returns the first n successful operations of a single client, two thirds of whose
// operations are refused. The load makes it unlikely that chance chooses a write.
func firstSuccesses(w Workload, keys, n int) (done []history.Op, ops Operations) {
	ops = w.Operations(rand.New(rand.NewPCG(1, 2)), Load{Keys: keys, Reads: 0.999, AllParts: true})
	for i := 1; len(done) < n; i++ {
		op, _ := ops.Next(0, 0)
		if op.Type, op.Node = history.Fail, "n1"; i%3 == 0 {
			op.Type = history.Ok
			done = append(done, op)
		}
		ops.Update(op)
	}
	return done, ops
}

func TestShortRunHasEveryFunction(t *testing.T) {
	for _, w := range All() {
		for _, keys := range []int{1, 1000} {
			n := 2
			if w.Name() == "mixed" {
				n = 8
			}
			done, ops := firstSuccesses(w, keys, n)
			done = append(done, ops.Final()...)
			for _, f := range w.Functions() {
				if !slices.ContainsFunc(done, func(op history.Op) bool { return op.F == f }) {
					t.Errorf("%s with %d keys has no %s", w.Name(), keys, f)
				}
			}
		}
	}
}

func TestEachPartOfMixedGetsItsTurn(t *testing.T) {
	done, _ := firstSuccesses(Mixed{}, 1000, 14)
	parts := Mixed{}.parts()
	for i := range parts {
		if !slices.ContainsFunc(done, func(op history.Op) bool {
			return !op.OnlyReads() && partOf(parts, &op) == &parts[i]
		}) {
			t.Errorf("the part %s has no write", parts[i].letters)
		}
	}
}

func TestRequiredOperationIsGivenUp(t *testing.T) {
	ops := Counter{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{Reads: 0.999})
	for i := range maxRequiredAttempts + 1 {
		op, _ := ops.Next(0, 0)
		if required := i < maxRequiredAttempts; required != (op.F == "add") {
			t.Fatalf("after %d failures comes a %s", i, op.F)
		}
		op.Type, op.Node = history.Fail, "n1"
		ops.Update(op)
	}
}

func TestSkippedRequiredOperationComesLater(t *testing.T) {
	ops := Counter{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{Reads: 0.999999})
	for now := range time.Duration(2 * maxRequiredAttempts) {
		for _, want := range []string{"add", "read"} {
			op, _ := ops.Next(now, 0)
			if op.F != want {
				t.Fatalf("at %v: got %s, want %s", now, op.F, want)
			}
			op.Type, op.Time = history.Fail, now
			ops.Update(op)
		}
	}
}

func TestMixedSendsMostOperationsToItsFocus(t *testing.T) {
	ops, counts := Mixed{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{Focus: "c"}), map[string]int{}
	for range 1000 {
		op, _ := ops.Next(0, 0)
		op.Type = history.Ok
		ops.Update(op)
		counts[letterOf(&op)]++
	}
	if counts["c"] < 700 || counts["k"] == 0 {
		t.Errorf("got %v, want mostly counters, but also the other parts", counts)
	}
}

func TestSettingsAcceptOnlyAFocusThatMixedHas(t *testing.T) {
	cfg := config.Default()
	for letter := 'a'; letter <= 'z'; letter++ {
		cfg.Load.Focus = string(letter)
		hasLetter := func(p part) bool { return strings.ContainsRune(p.letters, letter) }
		if err := cfg.Validate(); (err == nil) != slices.ContainsFunc(Mixed{}.parts(), hasLetter) {
			t.Errorf("focus %c: got the error %v", letter, err)
		}
	}
}
