package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// txnChecker looks for cycles among the dependencies of transactions over lists and registers; a
// single append or read is a transaction of one step. If cycles do not decide, it searches for an
// order of all transactions.
type txnChecker struct {
	registers   bool // registers may be written without being read
	consistency txn.Consistency
}

// Name implements [check.Checker].
func (c txnChecker) Name() string {
	if c.consistency.IsStrict() {
		return "transactions"
	}
	return string(c.consistency)
}

// Check implements [check.Checker].
func (c txnChecker) Check(ctx context.Context, in *check.Input) check.Result {
	property := "transactions are strictly serializable"
	if !c.consistency.IsStrict() {
		property = "transactions are " + string(c.consistency)
	}
	return callChecker{c.Name(), property, c.judge}.Check(ctx, in)
}

func (c txnChecker) judge(ctx context.Context, j *judgement) (untested string, err error) {
	var txns []txn.Txn
	var impossible []int
	for at := range j.all() {
		t, err := transaction(at)
		if err != nil {
			return "", at.errorf("%w", err)
		}
		if t.Fate == txn.Aborted && at.Outcome == history.Ok {
			impossible = append(impossible, len(txns))
		}
		txns = append(txns, t)
	}
	why, proveNothing := c.undetermined(j.calls, txns)
	if !proveNothing {
		untested = j.transactions(c.consistency, j.calls, txns)
	}
	if proveNothing || why != "" && untested == "" && len(j.res.Findings) == 0 {
		exact := c.tryOrders(ctx, j, txns, why)
		if !proveNothing {
			exact.Summary, exact.Details = j.res.Summary, j.res.Details
			if exact.Validity == check.Valid {
				exact.Summary += "; an order of all was found"
			}
		}
		exact.Property, untested = j.res.Property, exact.Reason
		j.res = exact
	}
	if len(impossible) > 0 {
		j.res.Reason = "transactions were committed that cannot be carried out"
		x := txn.Anomaly{Name: "impossible commit", Txns: impossible[:1],
			Text: "A transaction was committed although one of its steps cannot be carried out."}
		j.res.Findings = append(j.res.Findings, j.describeAnomaly(j.calls, txns, x))
	}
	return untested, nil
}

// transactions checks the dependencies of transactions; each belongs to the call at the same index.
func (j *judgement) transactions(
	promised txn.Consistency, calls []history.Call, txns []txn.Txn,
) (untested string) {
	committed, reads := 0, 0
	for i := range txns {
		if txns[i].Fate != txn.Committed {
			continue
		}
		committed++
		for _, s := range txns[i].Steps {
			if s.Kind == txn.Read {
				reads++
			}
		}
	}
	classes := map[string]int{}
	for _, x := range promised.Check(txns) {
		classes[x.Name]++
		j.res.Findings = append(j.res.Findings, j.describeAnomaly(calls, txns, x))
	}
	j.res.Summary = fmt.Sprintf("%d transactions, %d of them committed, with %d reads; by the "+
		"cycles of their dependencies", len(txns), committed, reads)
	j.res.Details = toJSON(map[string]any{
		"transactions": len(txns), "committed": committed, "reads": reads, "anomalies": classes,
	})
	switch {
	case len(classes) > 0:
		j.res.Reason = "found " + strings.Join(slices.Sorted(maps.Keys(classes)), ", ")
	case committed == 0:
		return "no transaction was committed"
	}
	return ""
}

// during returns a transaction that took place during a call.
func during(c *history.Call, steps ...txn.Step) txn.Txn {
	t := txn.Txn{Fate: txn.Committed, From: int64(c.From), To: int64(c.To), Steps: steps}
	switch c.Outcome {
	case history.Fail:
		t.Fate = txn.Aborted
	case history.Info:
		t.Fate, t.To = txn.Open, math.MaxInt64
	}
	return t
}

// transaction converts a call to a transaction.
func transaction(c *call) (t txn.Txn, err error) {
	t = during(&c.Call)
	value := c.begin.Value
	if t.Fate == txn.Committed {
		value = c.answer
	}
	switch c.begin.F {
	case "append":
		t.Steps = []txn.Step{{Kind: txn.Append, Key: c.begin.Key, Value: string(c.begin.Value)}}
		return t, nil
	case "read":
		s := txn.Step{Kind: txn.Read, Key: c.begin.Key}
		if t.Fate == txn.Committed {
			s.Values, err = readValues(value)
		}
		t.Steps = []txn.Step{s}
		return t, err
	case "txn":
		var steps []step
		if err := json.Unmarshal(value, &steps); err != nil {
			return t, err
		}
		if mustFail(steps) { // whatever the answer was
			t.Fate, t.To = txn.Aborted, int64(c.To)
		}
		t.Steps, err = txnSteps(steps)
		return t, err
	}
	return t, fmt.Errorf("there is no function %q of transactions", c.begin.F)
}

func txnSteps(steps []step) (all []txn.Step, err error) {
	for _, s := range steps {
		if s.f == count || s.f == remove {
			continue
		}
		out := txn.Step{Key: s.key, Value: string(s.value)}
		switch s.f {
		case "append":
			out.Kind = txn.Append
		case "w":
			out.Kind = txn.Write
		case "r":
			out.Kind, out.Value = txn.Read, ""
			if out.Values, err = readValues(s.value); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("there is no step %q", s.f)
		}
		all = append(all, out)
	}
	return all, nil
}

// readValues returns the elements of a list or the value of a register, and nothing for null.
func readValues(raw json.RawMessage) ([]string, error) {
	switch {
	case len(raw) == 0 || string(raw) == "null":
		return nil, nil
	case raw[0] != '[':
		return []string{string(raw)}, nil
	}
	var elements []json.RawMessage
	if err := json.Unmarshal(raw, &elements); err != nil {
		return nil, fmt.Errorf("value %.60s: %w", raw, err)
	}
	var all []string
	for _, e := range elements {
		all = append(all, string(e))
	}
	return all, nil
}

// describeAnomaly returns the finding for an anomaly. Its time is that of the transaction that
// ended last, since only its answer completes the contradiction.
func (j *judgement) describeAnomaly(
	calls []history.Call, txns []txn.Txn, x txn.Anomaly,
) check.Finding {
	f := check.Finding{Class: x.Name, Key: x.Key}
	switch x.Name {
	case "future read":
		f.Formerly = []string{"internal"}
	case "G2-item", "G2-item-realtime":
		f.Formerly = []string{strings.Replace(x.Name, "-item", "", 1)}
	}
	keys := map[string]bool{x.Key: true}
	for _, e := range x.Edges {
		keys[e.Key] = true
	}
	if len(keys) > 1 {
		delete(keys, "")
	}
	var text []string
	last := -1
	for n, i := range x.Txns {
		c := &calls[i]
		op := j.History.Invocation(c)
		f.Ops = append(f.Ops, op.Index)
		if last < 0 || j.History.Ended(c) >= j.History.Ended(&calls[last]) {
			last, f.Time, f.Node = i, c.From, op.Node
		}
		who := fmt.Sprintf("by process %v%s (%s)", op.Process, onNode(op.Node), span(*c))
		if op.Process == history.Initial {
			who = "which stands for the initial state"
		}
		text = append(text, fmt.Sprintf("T%d, %s, %s.", n+1, who, describeSteps(&txns[i], keys)))
	}
	for _, i := range x.Shown {
		f.Ops = append(f.Ops, int64(calls[i].Invoke))
	}
	for n, e := range x.Edges {
		text = append(text, explainEdge(e, n+1, (n+1)%len(x.Txns)+1))
	}
	if len(x.Edges) > 0 {
		f.Key = x.Edges[0].Key
		text = append(text, "So each of them would have to come before itself.")
	}
	if x.Text != "" {
		text = append(text, x.Text)
	}
	f.Text = strings.Join(text, " ")
	return f
}

// onNode returns " on " and the node, or "" if the node is unknown.
func onNode(node string) string {
	if node == "" {
		return ""
	}
	return " on " + node
}

// describeSteps says in a few words what a transaction did to some keys; the empty key stands for
// all.
func describeSteps(t *txn.Txn, keys map[string]bool) string {
	const most = 8
	var did []string
	for _, s := range t.Steps {
		switch {
		case !keys[s.Key] && !keys[""]:
		case s.Kind == txn.Append:
			did = append(did, fmt.Sprintf("appended %.60s to %s", s.Value, s.Key))
		case s.Kind == txn.Write:
			did = append(did, fmt.Sprintf("wrote %.60s to %s", s.Value, s.Key))
		case t.Fate != txn.Committed:
			did = append(did, "was to read "+s.Key)
		default:
			did = append(did, fmt.Sprintf("found %s in %s", shorten(s.Values), s.Key))
		}
	}
	if n := len(did) - most; n > 0 {
		did = append(did[:most], fmt.Sprintf("and took %d more steps", n))
	}
	how := ""
	switch t.Fate {
	case txn.Aborted:
		how = " (it was told that it had failed)"
	case txn.Open:
		how = " (its outcome is unknown)"
	}
	return strings.Join(did, ", ") + how
}

// shorten formats values for a sentence. For a long list it gives only the length and the last one.
func shorten(values []string) string {
	const most = 4
	switch n := len(values); {
	case n == 0:
		return "nothing"
	case n > most:
		return fmt.Sprintf("%d elements, the last %.60s,", n, values[n-1])
	}
	return fmt.Sprintf("%.200s", strings.Join(values, " "))
}

// explainEdge says why one transaction comes before another.
func explainEdge(e txn.Edge, a, b int) string {
	switch e.Kind {
	case txn.WW:
		if e.Value == "" {
			return fmt.Sprintf("T%d wrote %s before T%d did (ww).", a, e.Key, b)
		}
		return fmt.Sprintf("T%d wrote to %s before T%d wrote %s there (ww).", a, e.Key, b, e.Value)
	case txn.WR:
		return fmt.Sprintf("T%d wrote %s of %s, which T%d read (wr).", a, e.Value, e.Key, b)
	case txn.RW:
		return fmt.Sprintf("T%d read %s without %s, which T%d wrote (rw).", a, e.Key, e.Value, b)
	}
	return fmt.Sprintf("T%d ended before T%d began (rt).", a, b)
}
