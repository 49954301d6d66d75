package models

import (
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// describeAnomaly returns the finding for an anomaly. Its time is that of the transaction that
// ended last, since only its response completes the contradiction.
func describeAnomaly(
	ev *opcheck.Evaluation, calls []history.Call, txns []txn.Txn, anomaly txn.Anomaly,
) check.Finding {
	f := check.Finding{Class: anomaly.Name, Key: anomaly.Key}
	keys := map[string]bool{anomaly.Key: true}
	for _, e := range anomaly.Edges {
		keys[e.Key] = true
	}
	if len(keys) > 1 {
		delete(keys, "")
	}
	var evidence []string
	cycle, last := txnCycle{edges: anomaly.Edges}, -1
	for n, i := range anomaly.Txns {
		c := &calls[i]
		op := ev.History.Served(c)
		f.Ops = append(f.Ops, op.Index)
		if last < 0 || ev.History.Ended(c) >= ev.History.Ended(&calls[last]) {
			last, f.Time, f.Node = i, c.From, ev.History.Invocation(c).Node
		}
		where := fmt.Sprintf("%s (%s)", phrase.OnNode(op.Node), opcheck.Span(*c))
		if op.Process == history.Initial {
			where = " (the initial state)"
		}
		evidence = append(evidence, fmt.Sprintf("T%d%s %s%s.", n+1, where,
			describeSteps(&txns[i], keys), describeOutcome(&txns[i], c.Outcome)))
		cycle.txns, cycle.begins = append(cycle.txns, &txns[i]), append(cycle.begins, op)
	}
	for _, i := range anomaly.Shown {
		f.Ops = append(f.Ops, int64(calls[i].Invoke))
	}
	if len(anomaly.Edges) > 0 && anomaly.Text != "" {
		f.Basis = class.BySearch
		evidence = append(evidence, "No read shows the order of the writes. The operations below "+
			"contradict every order; suppose this one:")
	} else if len(anomaly.Edges) > 0 {
		for _, e := range anomaly.Edges {
			if e.Kind != txn.SO {
				f.Key = e.Key
				break
			}
		}
		anomaly.Text, anomaly.Wrong, anomaly.Expected = cycle.summary()
	}
	evidence = append(evidence, cycle.evidence()...)
	if anomaly.Expected != "" {
		f.Wrong = &check.WrongResult{Op: f.Ops[anomaly.Wrong], Expected: anomaly.Expected}
		f.Node = ev.History.Ops.At(int(f.Wrong.Op)).Node // the title names it
	}
	kind := class.Class(anomaly.Name)
	if len(anomaly.Edges) > 0 || kind == class.G1a || kind == class.G1b {
		evidence = append(evidence, "In the literature, this anomaly is called "+anomaly.Name+".")
	}
	f.Text = anomaly.Text + "\n" + strings.Join(evidence, "\n")
	return f
}

// describeSteps says in a few words what a transaction did to some keys; the empty key stands for
// all.
func describeSteps(t *txn.Txn, keys map[string]bool) string {
	const maxDescribedSteps = 8
	var clauses []string
	for _, s := range t.Steps {
		switch key := phrase.InlineKey(s.Key); {
		case !keys[s.Key] && !keys[""]:
		case s.Kind == txn.Append:
			clauses = append(clauses, fmt.Sprintf("appended %s to %s", phrase.Inline(s.Value), key))
		case s.Kind == txn.Write:
			clauses = append(clauses, fmt.Sprintf("wrote %s to %s", phrase.Inline(s.Value), key))
		case t.Fate != txn.Committed:
			clauses = append(clauses, "tried to read "+key)
		default:
			clauses = append(clauses, fmt.Sprintf("read %s from %s", phrase.InlineValues(s.Values), key))
		}
	}
	if n := len(clauses) - maxDescribedSteps; n > 0 {
		clauses = append(clauses[:maxDescribedSteps], "took "+phrase.Count(n, "more step"))
	}
	return phrase.List(clauses)
}

// describeOutcome returns a clause about a transaction unless it committed.
func describeOutcome(t *txn.Txn, outcome history.Type) string {
	switch {
	case t.Fate == txn.Open:
		return "; its outcome is unknown"
	case t.Fate == txn.Committed:
		return ""
	case outcome == history.Fail:
		return ", but was reported as failed"
	}
	return ", but also had an invalid increment"
}
