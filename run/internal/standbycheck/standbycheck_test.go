package standbycheck

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/workloads"
)

func TestConvergence(t *testing.T) {
	const same, stuck = `{"keys":9}`, `{"keys":9,"unmatched":4,"unchanged_ns":20000000000}`
	attached := func(p *check.Promises) { p.Attached = &history.Attached{} }
	noLimit := func(p *check.Promises) { attached(p); p.RecoveryLimit = 0 }
	kinds := func(p *check.Promises) {
		p.Kinds = topology.Kinds[string]{{Nodes: p.Nodes[:2], Serves: true}, {Nodes: p.Nodes[2:]}}
	}
	for _, c := range []struct {
		name, comparisons string
		change            func(*check.Promises)
		want              check.Validity
		says              string
	}{
		{"both converge", same + " " + same, nil, check.Valid, "2 standbys"},
		{"one is stuck", stuck + " " + same, nil, check.Invalid, "4 of 9 keys"},
		{"one is a primary", `{"writable":true,` + stuck[1:], nil, check.Invalid, "two primaries"},
		{"one advances", `{"unmatched":4} ` + same, nil, check.Unknown, "not caught up"},
		{"one is down", `{"error":"refused"} ` + same, nil, check.Unknown, "refused"},
		{"the run was cut", "", nil, check.Unknown, "ended before"},
		{"other clients may delay it", stuck, attached, check.Unknown, "not caught up"},
		{"no limit applies", stuck, noLimit, check.NotObservable, "not caught up"},
		{"the summary names it", stuck + " " + same, noLimit, check.NotObservable, "n2 did not show"},
		{"one does not serve", same, kinds, check.Valid, "do not use them: n3"},
		{"none is visible", "", func(p *check.Promises) { p.Serves = "" }, check.NotObservable,
			"not checked"},
	} {
		in := &check.Input{History: &history.History{}, Promises: check.Promises{
			Nodes: []string{"n1", "n2", "n3"}, Serves: check.OnlyLeader, RecoveryLimit: time.Second}}
		if c.change != nil {
			c.change(&in.Promises)
		}
		for i, value := range strings.Fields(c.comparisons) {
			in.History.Ops.Append(history.Op{Process: history.Observer, Type: history.Info,
				F: standby.Observation, Node: in.Promises.Nodes[i+1], Value: []byte(value)})
		}
		res := Convergence{}.Check(t.Context(), in)
		if res.Validity != c.want || !strings.Contains(res.Summary+res.Reason, c.says) {
			t.Errorf("%s: got %+v, want %v (%s)", c.name, res, c.want, c.says)
		}
		// A standby that is neither shown to have the data nor blamed must be named.
		isOpen := c.comparisons != "" && res.Validity != check.Valid && res.Validity != check.Invalid
		if isOpen != (len(res.Notes) == 1 && strings.Contains(res.Notes[0], "standby n2")) {
			t.Errorf("%s: got the notes %q", c.name, res.Notes)
		}
	}
}

func TestAStallOnABusyMachineIsUnknown(t *testing.T) {
	h := &history.History{Header: history.Header{
		Nodes: []string{"n1", "n2"}, Serves: check.OnlyLeader, RecoveryLimit: time.Second}}
	observe := func(f, node, value string) {
		h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
			Value: []byte(value), Time: time.Minute})
	}
	observe("starved", "", `{"for_ns":20000000000,"waited_ns":19000000000}`)
	observe(standby.Observation, "n2", `{"unmatched":4,"unchanged_ns":20000000000}`)
	res := Convergence{}.Check(t.Context(), &check.Input{History: h, Promises: h.Header})
	if res.Validity != check.Unknown || !strings.Contains(res.Reason, "busy") {
		t.Errorf("got %+v, want unknown because of the machine", res)
	}
}

// historyOf returns a history of consecutive calls, which are separated by semicolons. Each has an
// outcome or "standby", a function, a key or "-", and a value.
func historyOf(calls string) *history.History {
	h := &history.History{Complete: true, Header: history.Header{Workload: "test"}}
	for i, call := range strings.Split(calls, ";") {
		words := strings.Fields(call)
		op := history.Op{Process: history.Process(i), Type: history.Invoke, F: words[1],
			Key: strings.Trim(words[2], "-"), Value: []byte(words[3]), Time: time.Duration(2 * i)}
		h.Ops.Append(op)
		op.Time++
		op.Type = map[string]history.Type{
			"ok": history.Ok, "fail": history.Fail, "info": history.Info}[words[0]]
		if words[0] == "standby" {
			standby.MarkRead(&op)
		}
		h.Ops.Append(op)
	}
	return h
}

func TestReads(t *testing.T) {
	const onlyFirst = `standby txn - [["r","a1",[1]],["r","a2",[]]]`
	mixed, bank := workloads.Mixed{}, workloads.Bank{}
	for _, c := range []struct {
		name     string
		workload workloads.Workload
		want     check.Validity
		calls    string
	}{
		{"a stale value", mixed, check.Valid, "ok write k1 1; ok write k1 2; standby read k1 1"},
		{"a stale list", mixed, check.Valid, "ok append a1 1; ok read a1 [1]; standby read a1 []"},
		{"a value that nobody wrote", mixed, check.Invalid, "ok write k1 1; standby read k1 7"},
		{"an aborted write", mixed, check.Invalid, "fail write k1 1; standby read k1 1"},
		{"an anomaly of the primary", mixed, check.Valid, "ok read k1 7; standby read k1 null"},
		{"a read that cannot be checked", mixed, check.Unknown,
			`ok append a1 1; standby txn - [["peek","a1",[1]]]`},
		{"a recovery conflict", mixed, check.NotObservable, "ok write k1 1; fail read k1 7"},
		{"writes that a failover discards", mixed, check.Valid,
			"info write k1 1; info append a1 1; standby read k1 1; standby read a1 [1];" +
				"ok append a1 2; ok read a1 [2]; ok read k1 null"},
		{"half of a transaction", mixed, check.Invalid,
			`ok txn - [["append","a1",1],["append","a2",2]]; ok read a2 [2];` + onlyFirst},
		{"a long fork", mixed, check.Valid,
			`ok append a1 1; ok append a2 2; ok txn - [["r","a1",[]],["r","a2",[2]]];` + onlyFirst},
		{"a whole transfer", bank, check.Valid, `standby read - [["r","b0","99:1"],["r","b1","101:1"]]`},
		{"half of a transfer", bank, check.Invalid, `standby read - [["r","b0","99:1"],["r","b1",null]]`},
	} {
		if c.workload == mixed { // as in any run, some register is read
			c.calls += "; ok read k9 null"
		}
		h := historyOf(c.calls)
		res := Reads{c.workload}.Check(t.Context(), &check.Input{History: h, Promises: h.Header})
		if res.Validity != c.want {
			t.Errorf("%s: got %+v, want %v", c.name, res, c.want)
		}
	}
}
