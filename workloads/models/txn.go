package models

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Transactions looks for cycles among the dependencies of transactions over lists and registers; a
// single append or read is a transaction of one step. If the dependencies are inconclusive, it
// searches for an order of all transactions.
type Transactions struct {
	registers   bool // registers may be written without being read
	consistency txn.Consistency
}

// Name implements [check.Checker].
func (c Transactions) Name() string {
	if c.consistency.IsStrict() {
		return "transactions"
	}
	return string(c.consistency)
}

// Needs returns the checker's [check.Evidence].
func (Transactions) Needs() check.Evidence { return check.FinalReads }

// Check implements [check.Checker].
func (c Transactions) Check(ctx context.Context, in *check.Input) check.Result {
	if c.consistency == "" {
		c.consistency = txn.Consistency(in.Promises.Consistency)
	}
	property := "transactions are strictly serializable"
	if !c.consistency.IsStrict() {
		property = "transactions are " + string(c.consistency)
	}
	res := opcheck.Checker{ID: c.Name(), Property: property, Evaluate: c.evaluate}.Check(ctx, in)
	if in.Promises.Consistency != "" {
		res.Term = res.Property // the default term would claim strict serializability
	}
	return res
}

func (c Transactions) evaluate(
	ctx context.Context, ev *opcheck.Evaluation,
) (untested string, err error) {
	var txns []txn.Txn
	var impossibleCommits []int
	for op := range ev.All() {
		t, err := transaction(op)
		if err != nil {
			return "", op.Errorf("%w", err)
		}
		if t.Fate == txn.Aborted && op.Outcome == history.Ok {
			impossibleCommits = append(impossibleCommits, len(txns))
		}
		txns = append(txns, t)
	}
	why, cyclesUnsound := c.whyInconclusive(ev.Calls, txns)
	if !cyclesUnsound {
		untested = CheckDependencies(ev, c.consistency, ev.Calls, txns)
	}
	if c.registers && untested == errTooManyOrders.Text {
		why, untested = errTooManyOrders, ""
	}
	mayMissAnomaly := why != nil && untested == "" && len(ev.Result.Findings) == 0
	if cyclesUnsound || mayMissAnomaly {
		exact := c.tryOrders(ctx, ev, txns, why)
		if !cyclesUnsound {
			exact.Summary, exact.Details = ev.Result.Summary, ev.Result.Details
			if exact.Validity == check.Valid {
				exact.Summary += "; a valid order was found"
			}
		}
		exact.Property, untested = ev.Result.Property, exact.Reason
		ev.Result = exact
	}
	if len(impossibleCommits) > 0 {
		ev.Result.Reason = ""
		x := txn.Anomaly{Name: string(class.ImpossibleCommit), Txns: impossibleCommits[:1],
			Text: "A transaction committed, although it tried to increment a list. That deliberately " +
				"invalid step should have aborted the transaction.",
			Expected: "an error"}
		ev.Result.Findings = append(ev.Result.Findings, describeAnomaly(ev, ev.Calls, txns, x))
	}
	return untested, nil
}

// CheckDependencies checks the dependencies of transactions, and that no write is lost; each
// transaction belongs to the call at the same index. untested is set if no transaction was
// committed, if the final reads came too early to decide, or if the search reached its limit.
func CheckDependencies(
	ev *opcheck.Evaluation, promised txn.Consistency, calls []history.Call, txns []txn.Txn,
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
	lost, undecided := lostWrites(ev, promised, calls, txns)
	anomalies, why := findAnomalies(ev, promised, calls, txns)
	if why != nil && undecided == "" {
		undecided = ev.Untested(why)
	}
	for _, x := range append(lost, anomalies...) {
		classes[x.Name]++
		ev.Result.Findings = append(ev.Result.Findings, describeAnomaly(ev, calls, txns, x))
	}
	ev.Result.Summary = fmt.Sprintf("%d transactions, %d of them committed, with %d reads; checked "+
		"for dependency cycles", len(txns), committed, reads)
	ev.Result.Details = payload.JSON(map[string]any{
		"transactions": len(txns), "committed": committed, "reads": reads, "anomalies": classes,
	})
	if committed == 0 {
		return "no transaction was committed"
	}
	return undecided
}

// TxnDuring returns a transaction with the interval and the outcome of a call.
func TxnDuring(c *history.Call, steps ...txn.Step) txn.Txn {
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
func transaction(c *opcheck.Operation) (t txn.Txn, err error) {
	t = TxnDuring(&c.Call)
	t.Initial = c.Begin.Process == history.Initial
	value := c.Begin.Value
	if t.Fate == txn.Committed {
		value = c.Response
	}
	switch c.Begin.F {
	case "append":
		t.Steps = []txn.Step{{Kind: txn.Append, Key: c.Begin.Key, Value: string(c.Begin.Value)}}
		return t, nil
	case "read":
		s := txn.Step{Kind: txn.Read, Key: c.Begin.Key}
		if t.Fate == txn.Committed {
			s.Values, err = ReadValues(value)
		}
		t.Steps = []txn.Step{s}
		return t, err
	case "txn":
		var steps []payload.Step
		if err := json.Unmarshal(value, &steps); err != nil {
			return t, err
		}
		if payload.MustFail(steps) { // it counts as aborted even if the store reported success
			t.Fate, t.To = txn.Aborted, int64(c.To)
		}
		t.Steps, err = TxnSteps(steps)
		return t, err
	}
	return t, fmt.Errorf("there is no function %q of transactions", c.Begin.F)
}

// TxnSteps converts the steps of an operation to the steps of package txn.
func TxnSteps(steps []payload.Step) (all []txn.Step, err error) {
	for _, s := range steps {
		if s.F == payload.StepIncrement || s.F == payload.StepDelete {
			continue
		}
		out := txn.Step{Key: s.Key, Value: string(s.Value)}
		switch s.F {
		case "append":
			out.Kind = txn.Append
		case "w":
			out.Kind = txn.Write
		case "r":
			out.Kind, out.Value = txn.Read, ""
			if out.Values, err = ReadValues(s.Value); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("there is no step %q", s.F)
		}
		all = append(all, out)
	}
	return all, nil
}

// ReadValues returns the elements of a list or the value of a register, and nothing for null.
func ReadValues(raw json.RawMessage) ([]string, error) {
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
