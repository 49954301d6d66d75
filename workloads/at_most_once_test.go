package workloads

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// inTurn returns operations on a key that follow each other. Each is "function argument response",
// where - is no argument and ? is an unknown outcome.
func inTurn(key string, ops ...string) (all []testOp) {
	for i, text := range ops {
		words := strings.Fields(text)
		op := testOp{f: words[0], key: key, arg: strings.Trim(words[1], "-"), answer: words[2],
			from: 10*i + 1, to: 10*i + 2}
		if op.answer == "?" {
			op.how, op.answer = history.Info, ""
		}
		all = append(all, op)
	}
	return all
}

func TestAnUnansweredDeleteRemovesAWatchedKeyOnce(t *testing.T) {
	const (
		first, second = `write 1 {"version":10}`, `write 2 {"version":20}`
		unsure        = "delete - ?"
		absent        = `read - ["w",null,0]`
		one, two      = `["w",1,10]`, `["w",2,20]`
	)
	watch := func(events ...string) string {
		return `watch - {"events":[` + strings.Join(events, ",") + "]}"
	}
	const compactedAll = `watch - {"after":30,"compacted":30}`
	stale := []string{"stale read"}
	gone := func(v int) string { return fmt.Sprintf(`["w",null,%d]`, v) }
	runCheckerTests(t, watchChecker, []checkerTest{
		{name: "it was seen before the lost write", want: check.Invalid, classes: stale,
			ops: inTurn("w", first, unsure, second, watch(one, gone(11), two), absent)},
		{name: "it is seen twice", want: check.Invalid, classes: []string{"phantom"},
			ops: inTurn("w", first, unsure, second, watch(one, gone(11), two, gone(21)))},
		{name: "two are seen once each", want: check.Valid,
			ops: inTurn("w", first, unsure, unsure, second, watch(one, gone(11), two, gone(21)), absent)},
		{name: "it arrives late", want: check.Valid,
			ops: inTurn("w", first, unsure, second, watch(one, two, gone(21)), absent)},
		{name: "it explains reads but reached no watcher", want: check.Unknown,
			ops: inTurn("w", first, unsure, watch(one), absent, absent)},
		{name: "it was compacted", want: check.Valid,
			ops: inTurn("w", first, watch(one), unsure, absent, compactedAll, absent)},
		{name: "only reads show two removals", want: check.Invalid, classes: stale,
			ops: inTurn("w", first, watch(one), unsure, absent, second, absent, compactedAll)},
		{name: "a watcher rules it out", want: check.Invalid, classes: stale,
			ops: inTurn("w", first, unsure, absent, second, watch(one, two))},
		{name: "the key comes back", want: check.Invalid, classes: stale,
			ops: inTurn("w", first, watch(one), unsure, absent, "read - "+one, compactedAll)},
		{name: "an unanswered write is seen and vanishes", want: check.Invalid, classes: stale,
			contains: "had returned a newer write", ops: inTurn("w", "write 1 ?", watch(one), absent)},
		{name: "a delete misses the key", want: check.Invalid, classes: stale,
			ops: inTurn("w", first, `delete - {"version":0}`, second, watch(one, two))},
	})
}

// correctWatchRun returns overlapping operations of a correct store on one key. Some changes get no
// response, and take effect much later or never. Watchers see only parts of the changes.
func correctWatchRun(rng *rand.Rand) (ops []testOp) {
	var changes []string
	state := `["w",null,0]`
	for i := range 25 {
		at, version := 100+10*i, len(changes)+1
		op := testOp{key: "w", from: at - rng.IntN(25), to: at + 1 + rng.IntN(25)}
		switch isAbsent := strings.Contains(state, "null"); rng.IntN(6) {
		case 0, 1:
			op.f, op.arg, state = "write", strconv.Itoa(i), fmt.Sprintf(`["w",%d,%d]`, i, version)
			changes = append(changes, state)
		case 2:
			if op.f, state = "delete", `["w",null,0]`; isAbsent {
				version = 0
			} else {
				changes = append(changes, fmt.Sprintf(`["w",null,%d]`, version))
			}
		case 3:
			after := rng.IntN(version)
			op.f, op.answer = "watch", fmt.Sprintf(`{"after":%d,"events":[%s]}`, after,
				strings.Join(changes[after:min(after+2, len(changes))], ","))
		default:
			op.f, op.answer = "read", state
		}
		if op.answer == "" && rng.IntN(2) == 0 {
			op.how, op.from = history.Info, at-rng.IntN(90)
		} else if op.answer == "" {
			op.answer = fmt.Sprintf(`{"version":%d}`, version)
		}
		ops = append(ops, op)
	}
	return ops
}

func TestUnansweredChangesOfACorrectStoreAreNoViolation(t *testing.T) {
	for seed := range uint64(1000) {
		ops := correctWatchRun(rand.New(rand.NewPCG(seed, 0)))
		res := watchChecker.Check(t.Context(), &check.Input{History: historyOf(ops...)})
		if res.Validity == check.Invalid || res.Summary == "" {
			t.Fatalf("seed %d: %v: %s\n%+v", seed, res.Validity, res.Reason, ops)
		}
	}
}

func TestEveryRegisterOfMixedMustKeepItsValue(t *testing.T) {
	for _, key := range []string{"k0", "d0", "e0", "w0"} {
		for found, want := range map[string]check.Validity{
			"1": check.Valid, "null": check.Invalid, "7": check.Invalid,
		} {
			h := historyOf(inTurn(key, "write 1 1", "write 1 1", "read - "+found)...)
			v := check.Judge(t.Context(), &check.Input{History: h}, Mixed{}.Checkers())
			if v.Validity != want {
				t.Errorf("%s holds %s: got %v (%s), want %v", key, found, v.Validity, v.Reason, want)
			}
		}
	}
}

func TestRewritesWithManyUnknownOutcomesAreDecided(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	var ops []testOp
	value, before := 1, 1
	for i := range 3000 {
		at := 100 + 10*i
		op := testOp{f: "write", key: "w0", from: at - rng.IntN(30), to: at + 1 + rng.IntN(30)}
		next, isUnknown := []int{i + 2, value, before}[rng.IntN(3)], rng.IntN(5) == 0
		switch kind := rng.IntN(4); {
		case i > 0 && kind < 2:
			op.f, op.answer, next, isUnknown = "read", strconv.Itoa(value), value, false
		case i > 0 && kind == 2:
			expected := []int{value, before}[rng.IntN(2)]
			op.f, op.arg = "cas", fmt.Sprintf("[%d,%d]", expected, i+2)
			op.answer = fmt.Sprintf(`{"swapped":%t}`, expected == value)
			if next = value; expected == value {
				next = i + 2
			}
		default:
			op.arg = strconv.Itoa(next)
		}
		if isUnknown && i > 0 {
			op.how, op.answer = history.Info, ""
		}
		if op.how != history.Info || rng.IntN(2) == 0 {
			before, value = value, next
		}
		ops = append(ops, op)
	}
	in := &check.Input{History: historyOf(ops...)}
	if res := (Mixed{}).Checkers()[0].Check(t.Context(), in); res.Validity != check.Valid {
		t.Errorf("got %v: %s", res.Validity, res.Reason)
	}
}

func TestAValueHasNoMoreVersionsThanWrites(t *testing.T) {
	numbered := func(ops ...string) []testOp {
		all := inTurn("k", ops...)
		for i := range all {
			all[i].version = uint64(i + 1)
		}
		return all
	}
	ops := []string{"write 1 1", "write 1 ?", "read - 1", "read - 1"}
	rejected := numbered(ops[:3]...)
	rejected[1].how = history.Fail
	twice := []string{"written twice"}
	runCheckerTests(t, models.Versions, []checkerTest{
		{name: "once", want: check.Valid, ops: numbered(ops[:3]...)},
		{name: "twice", want: check.Invalid, classes: twice, ops: numbered(ops...)},
		{name: "a rejected rewrite", want: check.Invalid, classes: twice, ops: rejected},
	})
}

func TestALeaseIsExcusedOnlyAsFarAsRequestsExplain(t *testing.T) {
	limit := check.Promises{RecoveryLimit: time.Second}
	renewed := func(seenAt int) []testOp {
		return leaseOf(onLease("renew", "", 200), onLease("read", "true", seenAt))
	}
	runCheckerTests(t, leaseChecker, []checkerTest{
		{name: "a revoke finds it gone", want: check.Invalid, classes: []string{"lease ended early"},
			ops: leaseOf(onLease("revoke", "false", 300))},
		{name: "a renewal arrives late", want: check.Valid, promises: limit, ops: renewed(6000)},
		{name: "it never expires", want: check.Unknown, promises: limit, ops: renewed(7000)},
	})
}

func TestAnUnansweredDequeueTakesOnlyTheHead(t *testing.T) {
	listing := func(list string) []testOp {
		return inTurn("q", "enqueue 9 9", "dequeue - 9", "enqueue 1 1", "enqueue 2 2", "dequeue - ?",
			"list - "+list)
	}
	runCheckerTests(t, queueChecker, []checkerTest{
		{name: "the head", want: check.Valid, ops: listing("[2]")},
		{name: "the tail", want: check.Invalid, classes: []string{"stale read"}, ops: listing("[1]")},
	})
}

func TestAnUnansweredAppendThatWasReadMustStay(t *testing.T) {
	for seen, want := range map[string]check.Validity{"[1]": check.Valid, "[1,2]": check.Invalid} {
		ops := inTurn("a0", "append 1 1", "append 2 ?", "read - "+seen)
		ops = append(ops, testOp{f: "read", key: "a0", answer: "[1]", from: 5001, to: 5002})
		all := slices.Collect(historyOf(ops...).Ops.All())
		all = slices.Insert(all, len(all)-2, history.Op{Process: history.Observer, Type: history.Info,
			F: "phase", Value: []byte(`"final"`), Time: 5 * time.Second})
		h := &history.History{Header: history.Header{Workload: "append", Consistency: "serializable"}}
		for _, op := range all {
			h.Ops.Append(op)
		}
		res := models.Transactions{}.Check(t.Context(), &check.Input{History: h, Promises: h.Header})
		if res.Validity != want {
			t.Errorf("a read of %s: got %v (%s), want %v", seen, res.Validity, res.Reason, want)
		}
	}
}

func TestEventualModelsNeedAFinalReadOfEachKey(t *testing.T) {
	for model, found := range map[string]string{"eventual-set": "[1]", "eventual-counter": "1"} {
		m, err := models.ModelNamed(model)
		if err != nil {
			t.Fatal(err)
		}
		read := inTurn("a", "add 1 1", "read - "+found)
		runCheckerTests(t, m.Checkers()[0], []checkerTest{
			{name: model + " reads all", want: check.Valid, ops: read},
			{name: model + " omits one", want: check.Unknown, reason: "no final read",
				ops: slices.Concat(read, inTurn("b", "add 1 1"))},
		})
	}
}
