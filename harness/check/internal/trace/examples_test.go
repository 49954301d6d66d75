package trace_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestFindingExamples(t *testing.T) {
	var all []findingtest.Example
	add := func(c check.Checker, in *check.Input) {
		res := c.Check(t.Context(), in)
		if len(res.Findings) == 0 {
			all = append(all, findingtest.Example{Text: res.Reason})
			return
		}
		f := res.Findings[0]
		e := findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
		if f.Wrong != nil && slices.Contains(f.Ops, f.Wrong.Op) {
			e.Expected = f.Wrong.Expected
		}
		all = append(all, e)
	}
	isNew := func(c changedTrace) bool {
		return c.by != "" && c.class != "unobservable" &&
			!slices.ContainsFunc(all, func(e findingtest.Example) bool { return e.Class == c.class })
	}
	for _, c := range safetyCases() {
		if isNew(c) {
			add(checkerOf(t, c.by), c.in(t, healthy()))
		}
	}
	for _, c := range conductCases() {
		if isNew(c) {
			add(checkerOf(t, c.by), inMilliseconds(c.in(t, wellBehaved())))
		}
	}
	for _, until := range []string{"transfer", "recv detail vote term 2"} {
		add(checkerOf(t, "trace-reads"), lateLeaseRead(until))
	}
	jump := inputOf(map[string][]string{"n1": {"start patience 300", "become_precandidate t 120000"}})
	jump.History.Ops.Append(history.Upgrade(history.Op{Process: history.Nemesis, Type: history.Info,
		F: "clock-jump", Time: 10 * time.Second}))
	add(checkerOf(t, "trace-timeouts"), inMilliseconds(jump))
	for _, ops := range []string{
		"write k1 7 ok; write k2 9 ok", "write k1 1 fail", "write k3 5 ok",
		"write k2 9 ok; write k2 9 ok", "write k1 2 ok; read k1 1 ok", "read k1 8 ok",
		"cas k1 1,3 ok swapped", "write k1 2 ok; write k1 1 ok", "write k1+k2 1 ok", "read k1+k2 1 ok",
		"append k1 2 ok",
	} {
		add(check.Reexecution(onEachKey), againstLog(ops))
	}
	elections := checkerOf(t, "trace-elections")
	add(elections, traceInput(map[string]string{"n1": events("node-1", "become_follower term 1")}))
	add(elections, inputWithout(healthy(), "vote_granted"))
	add(elections, inputOf(map[string][]string{"n1": healthy()["n1"]}))
	add(elections, traceInput(nil))
	findingtest.Check(t, "Raft's rules", all)
}

// inMilliseconds turns each nanosecond in the traces into a millisecond.
func inMilliseconds(in *check.Input) *check.Input {
	times := regexp.MustCompile(`"(t|patience|lease)":\d+`)
	for _, file := range in.Dir.(fstest.MapFS) {
		file.Data = times.ReplaceAll(file.Data, []byte("${0}000000"))
	}
	return in
}

// lateLeaseRead replaces the leader's events, from the first with a prefix on, by a lease read.
func lateLeaseRead(prefix string) *check.Input {
	traces := wellBehaved()
	at := slices.IndexFunc(traces["n1"], func(l string) bool { return strings.HasPrefix(l, prefix) })
	traces["n1"] = append(traces["n1"][:at], "ask_read t 900 mid r3", "read index 1 t 900 mid r3")
	traces["n1"][0] += " lease 300"
	return inMilliseconds(inputOf(traces))
}

// againstLog returns a fixed log with the operations of a [sequence], separated by semicolons.
func againstLog(ops string) *check.Input {
	in := traceInput(map[string]string{"n1": putLog("n1", "put k1 1", "put k1 2", "cas k1 2 3",
		"put k2 9", "put k3 5", "put k3 5", "put k2 1")})
	for op := range sequence(strings.Split(ops, "; ")...).Ops.All() {
		op.Time *= time.Second
		in.History.Ops.Append(op)
	}
	return in
}

// onEachKey is like plain, but an operation on "k1+k2" is a transaction on both keys.
func onEachKey(begin, end *history.Op, how history.Type) ([]check.Effect, bool) {
	all, op := check.Effect{Outcome: how}, *begin
	for op.Key = range strings.SplitSeq(begin.Key, "+") {
		one, known := plain(&op, end, how)
		if !known {
			return nil, false
		}
		all.Saw, all.Made = append(all.Saw, one[0].Saw...), append(all.Made, one[0].Made...)
	}
	return []check.Effect{all}, true
}
