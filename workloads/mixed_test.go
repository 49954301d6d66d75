package workloads

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// TestMixedUsesSupportedOperations generates the operations of a run. They must include every kind
// that the system supports, and no others.
func TestMixedUsesSupportedOperations(t *testing.T) {
	everything := []string{"add", "add-once", "append", "cas", "delete", "read", "txn", "write"}
	for name, c := range map[string]struct {
		system sut.System
		want   []string
	}{
		"all abilities":    {nil, everything},
		"get, put and cas": {kvOnly{}, []string{"cas", "read", "write"}},
		"no safe retry": {systemWith{can: []sut.Ability{sut.AbleKV, sut.AbleIncrement}},
			[]string{"add", "cas", "read", "write"}},
		"keeps any text": {systemWith{can: []sut.Ability{sut.AbleKV, sut.AbleText}},
			[]string{"cas", "read", "write"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := Mixed{c.system}
			ops := w.Operations(rand.New(rand.NewPCG(1, 1)), Load{})
			generated, large, failing, removed := map[string]int{}, 0, 0, 0
			written := map[string]bool{} // keys with a value
			for range 10_000 {
				op, state := ops.Next(0, 0)
				if state != generator.Ready {
					t.Fatal(state)
				}
				generated[op.F]++
				if len(padded(string(op.Value))) > 16<<10 {
					large++
				}
				if op.F == "write" {
					written[op.Key+" "+string(op.Value)] = true
				}
				if strings.Contains(string(op.Value), `"`+payload.StepIncrement+`"`) {
					failing++
				}
				if strings.Contains(string(op.Value), `"`+payload.StepDelete+`"`) {
					removed++
				}
				op.Type = history.Ok
				ops.Update(op)
			}
			for _, f := range c.want {
				if generated[f] == 0 {
					t.Errorf("no %s in %v", f, generated)
				}
			}
			if len(generated) != len(c.want) {
				t.Errorf("drew %v, want %v", generated, c.want)
			}
			text := c.system == nil || Fits(largeRegister{}, c.system) == nil
			if text && (large < 5 || large > 100) || !text && large > 0 {
				t.Errorf("%d values are large, and it keeps any text: %v", large, text)
			}
			if again := generated["write"] - len(written); (again > 20) != (c.system == nil) {
				t.Errorf("%d writes put what was there", again)
			}
			if (failing > 50) != (c.system == nil) {
				t.Errorf("%d transactions cannot be carried out", failing)
			}
			if (removed > 20) != (c.system == nil) || removed > failing {
				t.Errorf("%d transactions delete a list, of %d that cannot be carried out", removed, failing)
			}
		})
	}
}

// TestMixedChecksEachPartSeparately checks a correct history, and one with a violation in each
// part.
func TestMixedChecksEachPartSeparately(t *testing.T) {
	right := []testOp{
		{f: "write", key: "k0", arg: "1", from: 1, to: 2},
		{f: "read", key: "k0", answer: "1", from: 3, to: 4},
		{f: "write", key: "d0", arg: "1", from: 1, to: 2},
		{f: "delete", key: "d0", answer: "true", from: 3, to: 4},
		{f: "delete", key: "d0", answer: "false", from: 5, to: 6},
		{f: "read", key: "d0", answer: "null", from: 7, to: 8},
		{f: "add-once", key: "c0", answer: `{"value":1}`, from: 1, to: 2},
		{f: "add", key: "s0", arg: "1", from: 1, to: 2},
		{f: "read", key: "s0", answer: "[1]", from: 3, to: 4},
		{f: "append", key: "a0", arg: "1", from: 1, to: 2},
		{f: "txn", arg: `[["append","a0",2],["count","a0",null]]`, from: 3, to: 4, how: history.Fail},
		{f: "read", key: "a0", answer: "[1]", from: 5, to: 6},
		{f: "write", key: "v0", arg: "1", answer: `{"version":7}`, from: 1, to: 2},
		{f: "watch", arg: `{"after":0}`, answer: `{"after":0,"events":[["v0",1,7]]}`, from: 1, to: 4},
		{f: "grant", key: "l0", answer: `{"id":"1","ttl_ms":1000}`, from: 1, to: 2},
	}
	for name, c := range map[string]struct {
		wrong   testOp
		checker string
	}{
		"nothing": {testOp{f: "read", key: "k0", answer: "1", from: 9, to: 10}, ""},
		"a stale read": {testOp{f: "read", key: "k0", answer: "null", from: 9, to: 10},
			"linearizability"},
		"a lost delete": {testOp{f: "read", key: "d0", answer: "1", from: 9, to: 10}, "linearizability"},
		"a delete misses an existing key": {
			testOp{f: "delete", key: "k0", answer: "false", from: 9, to: 10}, "linearizability"},
		"a retry that counts": {
			testOp{f: "add-once", key: "c0", answer: `{"value":2,"again":3}`, from: 9, to: 10}, "counter"},
		"a retry with an answer that makes no sense": {
			testOp{f: "add-once", key: "c0", answer: `{"value":2,"garbage":"x"}`, from: 9, to: 10},
			"counter"},
		"a watcher gets an old change": {testOp{f: "watch", arg: `{"after":9}`,
			answer: `{"after":9,"events":[["v0",1,7]]}`, from: 9, to: 10}, "watch"},
		"a lease ends early": {
			testOp{f: "read", key: "l0", answer: "false", from: 9, to: 10}, "lease"},
		"an element that is gone": {testOp{f: "read", key: "s0", answer: "[]", from: 9, to: 10}, "set"},
		"part of a failed transaction is visible": {
			testOp{f: "read", key: "a0", answer: "[1,2]", from: 9, to: 10}, "transactions"},
		"an impossible transaction commits": {testOp{f: "txn",
			arg:  `[["append","a0",3],["count","a0",null]]`,
			from: 9, to: 10}, "transactions"},
	} {
		t.Run(name, func(t *testing.T) {
			in := &check.Input{History: historyOf(append(slices.Clone(right), c.wrong)...)}
			for _, by := range (Mixed{}).Checkers() {
				res := by.Check(t.Context(), in)
				if by.Name() == "versions" { // this history has no versions
					continue
				}
				want := check.Valid
				if by.Name() == c.checker {
					want = check.Invalid
				}
				if res.Validity != want {
					t.Errorf("%s says %v (%s), want %v: %v", by.Name(), res.Validity, res.Reason, want,
						res.Findings)
				}
			}
		})
	}
}

func TestCompactedChangesLeaveMixedItsVerdict(t *testing.T) {
	for answer, want := range map[string]check.Validity{
		`{"after":7,"compacted":7}`: check.NotObservable,
		`{"after":6,"compacted":6}`: check.Unknown, // the store still had the change
	} {
		in := &check.Input{History: historyOf(
			testOp{f: "write", key: "v0", arg: "1", answer: `{"version":7}`, from: 1, to: 2},
			testOp{f: "watch", arg: `{"after":0}`, answer: answer, from: 3, to: 4})}
		if res := (partChecker{watchChecker, "v"}).Check(t.Context(), in); res.Validity != want {
			t.Errorf("%s: got %v (%s), want %v", answer, res.Validity, res.Reason, want)
		}
	}
}

// A probe skips operations until it gets a certain function.
func TestSkippingFindsEachFunctionAndUsesNoKeys(t *testing.T) {
	system := systemWith{can: slices.Concat(Watch{}.Needs(), Lease{}.Needs())}
	_, ops := firstSuccesses(Mixed{system}, 2, 30)
	generated, most := map[string]bool{}, 2*len(ops.Final())
	for range 100_000 {
		op, _ := ops.Next(1, 0)
		generated[op.F], op.Type, op.Time = true, history.Fail, 1
		ops.Update(op)
	}
	for _, f := range []string{"read", "write", "watch", "grant", "renew", "revoke"} {
		if !generated[f] {
			t.Errorf("no %s in %v", f, generated)
		}
	}
	if n := len(ops.Final()); n > most {
		t.Errorf("got %d final reads, want at most %d", n, most)
	}
}
