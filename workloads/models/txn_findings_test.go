package models

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
)

// txnScript returns a history with one transaction on each of n1, n2 and so on. "|" separates
// concurrent transactions, and ";" those that follow each other. A step is "function key value", a
// leading "!" makes a transaction fail, a leading "~" makes it end last, all transactions with a
// leading "@" share a process, and "final" begins the final reads.
func txnScript(script string) *history.History {
	h, process := &history.History{Complete: true}, history.Process(0)
	add := func(ops ...history.Op) {
		for _, op := range ops {
			op.Time = time.Duration(h.Ops.Len()+1) * time.Second
			h.Ops.Append(op)
		}
	}
	var slow []history.Op
	for group := range strings.SplitSeq(script, "; ") {
		if group == "final" {
			h.Header.Workload = "append"
			add(history.Op{Process: history.Observer, Type: history.Info, F: "phase",
				Value: json.RawMessage(`"final"`)})
			continue
		}
		var ends []history.Op
		for text := range strings.SplitSeq(group, " | ") {
			text, failed := strings.CutPrefix(text, "!")
			text, endsLast := strings.CutPrefix(text, "~")
			text, inSession := strings.CutPrefix(text, "@")
			var steps []string
			for step := range strings.SplitSeq(text, ", ") {
				s := strings.Fields(step)
				steps = append(steps, fmt.Sprintf("[%q,%q,%s]", s[0], s[1], s[2]))
			}
			process++
			op := history.Op{Process: process, Type: history.Invoke, F: "txn",
				Node:  "n" + process.String(),
				Value: json.RawMessage("[" + strings.Join(steps, ",") + "]")}
			if inSession {
				op.Process = 0
			}
			add(op)
			if op.Type = history.Ok; failed {
				op.Type = history.Fail
			}
			if endsLast {
				slow = append(slow, op)
			} else {
				ends = append(ends, op)
			}
		}
		add(ends...)
	}
	add(slow...)
	return h
}

func TestFindingExamplesOfTransactions(t *testing.T) {
	const lists, registers = "list-append", "rw-register"
	const sessions = lists + "/strong-session-snapshot-isolation"
	var examples []findingtest.Example
	for _, c := range []struct{ model, script, wrongNode string }{
		{lists, "append a1 5, append a1 6; append a1 7; r a1 [5,6]", "n3"},
		{registers, "w k8 50; r k8 50, w k8 65; r k8 50", "n3"},
		{lists, "append a1 5, append a2 6 | r a1 [5], r a2 []", "n2"},
		{registers, "r k1 null, w k2 5 | r k2 null, w k1 6", ""},
		{registers + "/snapshot-isolation",
			"w k1 5 | w k2 6 | r k1 5, r k2 null | r k1 null, r k2 6", ""},
		{registers, "~r k1 null, w k2 6 | w k1 5; r k2 null", ""},
		{lists, "append a1 5, append a2 6 | append a1 7, append a2 8; r a1 [5,7], r a2 [8,6]", ""},
		{lists, "append a1 5; append a1 6; r a1 [6,5]", ""},
		{registers, "w k1 5, r k2 6 | w k2 6, r k1 5", ""},
		{registers, "r k1 5; w k1 5", "n1"},
		{registers, "!w k1 5; r k1 5", "n2"},
		{registers, "w k1 5, w k1 6; r k1 5", "n2"},
		{registers, "w k1 5; r k1 5, w k1 6; r k1 5, w k1 7", ""},
		{lists, "append a1 5; r a1 [5]; append a1 6; r a1 [6]", ""},
		{lists, "append a1 5; r a1 [5,9]", "n2"},
		{lists, "append a1 5; r a1 [5,5]", "n2"},
		{lists, "append a1 5, r a1 []", "n1"},
		{registers, "w k1 5, r k1 null", "n1"},
		{registers, "r k1 5, w k1 5", "n1"},
		{lists, "append a1 5, count a1 null", "n1"},
		{lists + "/snapshot-isolation", "r a1 [], append a2 5 | r a2 [], append a2 6, append a1 7", ""},
		{lists + "/serializable", "append a1 5; final; r a1 []", "n2"},
		{registers + "/serializable", "w k1 5, w k2 5; w k1 5, w k2 5; r k1 5, r k2 null", ""},
		{registers + "/snapshot-isolation", "w k1 5, w k2 5; w k1 5, w k2 5; r k1 5, r k2 null", ""},
		{sessions, "@append a1 5; @r a1 []", "n2"},
		{sessions, "@append a1 5; @append a1 6; r a1 [6,5]", ""},
		{sessions, "@r a1 [5]; @append a1 5", ""},
		{sessions, "@append a1 5; @r a2 [] | append a2 6 | r a1 [], r a2 [6]", ""},
		{lists + "/strong-session-serializable", "@append a1 5; @r a2 [] | r a1 [], append a2 6", ""},
	} {
		h := txnScript(c.script)
		res := checkModel(t, h, c.model)
		example, wrongNode := findingtest.Example{Text: res.Reason}, ""
		if len(res.Findings) > 0 {
			f := res.Findings[0]
			example = findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
			if f.Wrong != nil && slices.Contains(f.Ops, f.Wrong.Op) {
				example.Expected, wrongNode = f.Wrong.Expected, h.Ops.At(int(f.Wrong.Op)).Node
			}
			if !strings.HasPrefix(res.Reason, f.Summary()) {
				t.Errorf("%s: got the reason %q, want the summary", c.script, res.Reason)
			}
		}
		if wrongNode != c.wrongNode {
			t.Errorf("%s: the transaction on %q is marked, want %q", c.script, wrongNode, c.wrongNode)
		}
		examples = append(examples, example)
	}
	findingtest.Check(t, "Transactions", examples)
}
