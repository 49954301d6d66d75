package stale

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability"
)

// call is an operation on a register, in which the value 0 means absent.
type call struct {
	process  int
	f, key   string
	value    int
	from, to time.Duration
	outcome  history.Type
}

// finalAt is when the final reads begin.
const finalAt = 1000

func historyOf(calls []call, reads sut.Reads) *check.Input {
	ops := []history.Op{{Process: history.Observer, Type: history.Info, F: "phase",
		Value: json.RawMessage(`"final"`), Time: finalAt}}
	for _, c := range calls {
		value := json.RawMessage(strconv.Itoa(c.value))
		if c.value == 0 {
			value = json.RawMessage(absent)
		}
		begin := history.Op{Process: history.Process(c.process), Type: history.Invoke, F: c.f,
			Key: c.key, Node: "n1", Time: c.from}
		if c.f != "read" {
			begin.Value = value
		}
		end := begin
		end.Type, end.Time, end.Value = c.outcome, c.to, value
		ops = append(ops, begin, end)
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	h := &history.History{Header: history.Header{Reads: string(reads)}, Complete: true}
	for i, op := range ops {
		op.Index = int64(i)
		h.Ops.Append(op)
	}
	return &check.Input{History: h, Promises: h.Header}
}

func verdictOf(t *testing.T, calls []call, reads sut.Reads) *check.Verdict {
	t.Helper()
	return check.Judge(t.Context(), historyOf(calls, reads), []check.Checker{
		HideStaleReads(linearizability.NewChecker(linearizability.Options{})),
		Checker(func(string) Kind { return Register }),
	})
}

// randomCalls returns operations of two clients on two keys, and a final read.
func randomCalls(rng *rand.Rand) (calls []call) {
	written := map[string][]int{"a": {0}, "b": {0}}
	for client := range 2 {
		process, now := client, time.Duration(client)
		for range 3 {
			c := call{process: process, f: "read", key: "aab"[rng.IntN(3):][:1], outcome: history.Ok}
			c.from = now + time.Duration(2+2*rng.IntN(4))
			c.to = c.from + time.Duration(2+2*rng.IntN(4))
			if now = c.to; rng.IntN(2) == 0 {
				c.f, c.value = "write", len(calls)+1
				c.outcome = []history.Type{history.Info, history.Fail, history.Ok}[min(rng.IntN(8), 2)]
				written[c.key] = append(written[c.key], c.value)
			}
			if calls = append(calls, c); c.outcome != history.Ok {
				process += 2
			}
		}
	}
	calls = append(calls, call{99, "read", "a", 0, finalAt + 1, finalAt + 2, history.Ok})
	for i, c := range calls {
		if c.f == "read" {
			calls[i].value = written[c.key][rng.IntN(len(written[c.key]))]
		}
	}
	return calls
}

// hasOrder tries every order of the calls that respects before. A write without a response may be
// left out.
func hasOrder(left []call, state map[string]int, before func(a, b call) bool) bool {
	if !slices.ContainsFunc(left, func(c call) bool { return c.outcome == history.Ok }) {
		return true
	}
	for i, c := range left {
		waits := slices.ContainsFunc(left, func(o call) bool {
			return o.outcome == history.Ok && before(o, c)
		})
		old := state[c.key]
		if waits || c.outcome == history.Fail || c.f == "read" && old != c.value {
			continue
		}
		state[c.key] = c.value
		found := hasOrder(slices.Delete(slices.Clone(left), i, i+1), state, before)
		if state[c.key] = old; found {
			return true
		}
	}
	return false
}

func mayBeStale(c call) bool { return c.f == "read" && c.from < finalAt }

func isEventual(calls []call) bool {
	for _, r := range calls {
		if r.f == "read" && r.value != 0 && !slices.ContainsFunc(calls, func(w call) bool {
			return w.f == "write" && w.value == r.value && w.outcome != history.Fail && w.from <= r.to
		}) {
			return false
		}
	}
	return hasOrder(slices.DeleteFunc(slices.Clone(calls), mayBeStale), map[string]int{},
		func(a, b call) bool { return a.to < b.from })
}

// isSequential lets a read, and nothing else, come earlier than its time, but not earlier than the
// previous operations of its client.
func isSequential(calls []call) bool {
	return hasOrder(calls, map[string]int{}, func(a, b call) bool {
		return a.to < b.from && (!mayBeStale(b) || a.process == b.process)
	})
}

func TestVerdictsAgreeWithBruteForce(t *testing.T) {
	counts := map[string]int{}
	for seed := range uint64(3000) {
		calls := randomCalls(rand.New(rand.NewPCG(seed, 1)))
		want, v := isEventual(calls), verdictOf(t, calls, sut.Eventual)
		if (v.Validity == check.Valid) != want || v.Validity == check.Unknown {
			t.Fatalf("eventual: got %v (%s), want valid=%v for %+v", v.Validity, v.Reason, want, calls)
		}
		ordered, s := isSequential(calls), verdictOf(t, calls, sut.Sequential)
		if ordered && s.Validity != check.Valid {
			t.Fatalf("sequential: false alarm (%s) for %+v", s.Reason, calls)
		}
		counts[fmt.Sprint(v.Validity, " ", s.Validity)]++
	}
	for _, pair := range []string{"valid valid", "valid invalid", "invalid invalid"} {
		if counts[pair] < 100 {
			t.Errorf("only %d histories were %s under the two promises: %v", counts[pair], pair, counts)
		}
	}
}

func TestFindings(t *testing.T) {
	const ok = history.Ok
	first, second := call{0, "write", "a", 1, 1, 2, ok}, call{0, "write", "a", 2, 3, 4, ok}
	final := call{9, "read", "a", 2, finalAt + 1, finalAt + 2, ok}
	for _, tc := range []struct {
		name  string
		calls []call
		reads sut.Reads
		want  string // the class of the first finding
	}{
		{"another client may read an old value", []call{first, second, {1, "read", "a", 1, 7, 8, ok},
			final}, sut.Sequential, ""},
		{"the writer may not", []call{first, second, {0, "read", "a", 1, 7, 8, ok}, final},
			sut.Sequential, "non-monotonic read"},
		{"nor may a client that saw a later write of another key", []call{first, second,
			{0, "write", "b", 3, 5, 6, ok}, {1, "read", "b", 3, 7, 8, ok}, {1, "read", "a", 1, 9, 10, ok},
			final}, sut.Sequential, "non-monotonic read"},
		{"a failed operation ends the connection", []call{first, second,
			{0, "read", "a", 0, 5, 6, history.Fail}, {0, "read", "a", 1, 7, 8, ok}, final},
			sut.Sequential, ""},
		{"an unanswered write takes effect once", []call{{2, "write", "a", 7, 1, 2, history.Info},
			{0, "write", "a", 2, 1, 9, ok}, {1, "read", "a", 7, 3, 4, ok}, {1, "read", "a", 2, 5, 6, ok},
			{1, "read", "a", 7, 7, 8, ok}, final}, sut.Sequential, "non-monotonic read"},
		{"it had done so when it was read", []call{{2, "write", "a", 7, 1, 2, history.Info},
			{1, "read", "a", 7, 3, 4, ok}, {0, "write", "a", 2, 5, 6, ok}, {0, "read", "a", 7, 7, 8, ok},
			final}, sut.Sequential, "non-monotonic read"},
		{"a later write is not blamed", []call{first, second, {1, "read", "a", 3, 5, 6, ok},
			{1, "write", "a", 3, 7, 8, history.Fail}, final}, sut.Eventual, "phantom value"},
		{"a final read may not be stale", []call{first, second,
			{9, "read", "a", 1, finalAt + 1, finalAt + 2, ok}}, sut.Eventual, "lost write"},
		{"a refused write may not be read", []call{first, second,
			{1, "write", "a", 3, 5, 6, history.Fail}, {1, "read", "a", 3, 7, 8, ok}, final},
			sut.Eventual, "refused but done"},
	} {
		got := ""
		for _, res := range verdictOf(t, tc.calls, tc.reads).Results {
			if len(res.Findings) > 0 {
				got = cmp.Or(got, res.Findings[0].Class)
			}
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestSetsAndCountersAndTheirAges(t *testing.T) {
	for kind, answers := range map[Kind][]string{ // a stale response, and an impossible response
		Set: {"[]", "[1,2]"}, Counter: {"0", "2"},
	} {
		for i, answer := range answers {
			h := &history.History{Header: history.Header{Reads: string(sut.Eventual)}}
			for n, op := range []history.Op{
				{Type: history.Invoke, F: "add", Value: json.RawMessage("1")},
				{Type: history.Ok, F: "add", Value: json.RawMessage("1")},
				{Type: history.Invoke, F: "read"},
				{Type: history.Ok, F: "read", Value: json.RawMessage(answer)},
			} {
				op.Index, op.Time, op.Key = int64(n), time.Duration(n)*time.Second, "x"
				h.Ops.Append(op)
			}
			res := Checker(func(string) Kind { return kind }).Check(t.Context(),
				&check.Input{History: h, Promises: h.Header})
			want := []string{"1 of 1 reads were stale, by 1.000 s (median) and at most 1.000 s",
				"phantom value"}[i]
			got := res.Summary
			if len(res.Findings) > 0 {
				got = res.Findings[0].Class
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", answer, got, want)
			}
		}
	}
}

func TestAStaleFinalReadOfAnInterruptedRunProvesNoLoss(t *testing.T) {
	const ok = history.Ok
	in := historyOf([]call{{0, "write", "a", 1, 1, 2, ok}, {0, "write", "a", 2, 3, 4, ok},
		{9, "read", "a", 1, finalAt + 1, finalAt + 2, ok}}, sut.Eventual)
	for limit, want := range map[time.Duration]check.Validity{
		finalAt / 2: check.Invalid, 2 * finalAt: check.Unknown, 0: check.Unknown,
	} {
		in.Promises.RecoveryLimit, in.Promises.Attached = limit, nil
		if limit == 0 { // something else may still cut the node off
			in.Promises.Attached = &history.Attached{Passive: true}
		}
		res := HideStaleReads(linearizability.NewChecker(linearizability.Options{})).Check(t.Context(),
			in)
		if res.Validity != want {
			t.Errorf("with %v to converge: got %v (%s), want %v", limit, res.Validity, res.Reason, want)
		}
	}
}
