package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// accounts is the number of accounts.
const accounts = 8

// Bank makes transfers between accounts, and reads all accounts at once. Every read must find the
// initial sum, and no negative balance.
//
// A transfer takes {"id":n,"from":a,"to":b,"amount":m}; ids are unique. It reads both accounts in
// one transaction and writes both in another, if nothing has changed. An account holds its balance
// and the id of the last transfer, "97:12", so each read shows which transfers it saw; an absent
// account holds 100. At the end each account is read separately, with "balance". Transfers and
// reads return the steps of their transaction.
type Bank struct{}

// Name implements [Workload].
func (Bank) Name() string { return "bank" }

// Doc implements [Workload].
func (Bank) Doc() string {
	return "transfers between accounts keep the sum; snapshots of all accounts are linearizable"
}

// Model implements [Workload].
func (Bank) Model() string { return "bank" }

// Functions implements [Workload].
func (Bank) Functions() []string { return []string{"transfer", "read"} }

// Needs implements [Workload].
func (Bank) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleTxn} }

// Checkers implements [Workload].
func (Bank) Checkers() []check.Checker {
	sum := models.ConstantSum(false)
	sum.Evidence = check.AnyWrite
	return []check.Checker{sum, bankOrderChecker}
}

// Operations implements [Workload].
func (Bank) Operations(rng *rand.Rand, load Load) Operations {
	if load.Keys == 1 {
		load.Keys = 2 // a transfer needs two accounts
	}
	g := &bankOps{workingSet: load.workingSet(rng, "b", accounts, 0.4)}
	return beginWith(g, func(history.Op) history.Op { return g.transfer() },
		func(history.Op) history.Op { return g.read() })
}

// Deeds implements [Workload].
func (Bank) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	switch {
	case begin.F == "transfer":
		var steps []payload.Step
		if end == nil || json.Unmarshal(end.Value, &steps) != nil {
			return nil, outcome != history.Ok // the transfer may have stopped before it knew what to write
		}
		return txnEffect(steps, outcome), true
	case outcome != history.Ok:
		return nil, begin.F == "read" || begin.F == "balance"
	case begin.F == "balance":
		return readEffect(begin.Key, storedText(end.Value)), true
	}
	var steps []payload.Step
	if begin.F != "read" || json.Unmarshal(end.Value, &steps) != nil {
		return nil, false
	}
	return txnEffect(steps, outcome), true
}

// bankOps generates the operations of [Bank].
type bankOps struct{ workingSet }

// transfer is the argument of a transfer.
type transfer struct {
	ID     int    `json:"id"`
	From   string `json:"from"`
	To     string `json:"to"`
	Amount int    `json:"amount"`
}

// Next implements [generator.Generator].
func (g *bankOps) Next(time.Duration, int) (history.Op, generator.State) {
	if g.rng.Float64() < g.readShare {
		return g.read(), generator.Ready
	}
	return g.transfer(), generator.Ready
}

// transfer returns a transfer between two random accounts.
func (g *bankOps) transfer() history.Op {
	from := g.pick()
	to := (from + 1 + g.rng.IntN(g.n-1)) % g.n
	t := transfer{int(g.nextNumber()), g.key(from), g.key(to), 1 + g.rng.IntN(20)}
	return history.Op{F: "transfer", Value: payload.JSON(t)}
}

// read returns an operation that reads all accounts.
func (g *bankOps) read() history.Op {
	steps := make([]payload.Step, g.n)
	for i := range steps {
		steps[i] = payload.Step{F: "r", Key: g.key(i)}
	}
	return history.Op{F: "read", Value: payload.JSON(steps)}
}

// Final implements [Operations]. It reads each account separately, since not every node can run a
// transaction.
func (g *bankOps) Final() []history.Op { return g.onEachKey("balance") }

// Do implements [Workload].
func (Bank) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	switch op.F {
	case "balance":
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		return Complete(op, true, balanceText(v), err)
	case "read":
		var steps []payload.Step
		if err := json.Unmarshal(op.Value, &steps); err != nil {
			return Complete(op, true, nil, sut.Failed(err))
		}
		response, err := readAll(ctx, conn, steps)
		return Complete(op, true, response, err)
	case "transfer":
		var t transfer
		if err := json.Unmarshal(op.Value, &t); err != nil {
			return Complete(op, false, nil, sut.Failed(err))
		}
		steps, err := t.transact(ctx, conn)
		if steps != nil {
			op.Value = payload.JSON(steps) // the writes, also if the outcome is unknown
		}
		return Complete(op, false, nil, err)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// readAll reads the keys of the steps in one transaction.
func readAll(ctx context.Context, conn sut.Conn, steps []payload.Step) ([]payload.Step, error) {
	t := sut.Txn{}
	for _, s := range steps {
		t.Then = append(t.Then, sut.Step{Do: sut.StepGet, Key: s.Key})
	}
	res, err := conn.(sut.Transactor).Txn(ctx, t)
	if err == nil && len(res.Values) != len(steps) {
		err = errors.New("the answer does not fit the transaction")
	}
	if err != nil {
		return nil, err
	}
	response := make([]payload.Step, len(steps))
	for i, s := range steps {
		response[i] = payload.Step{F: "r", Key: s.Key, Value: balanceText(res.Values[i])}
	}
	return response, nil
}

// balanceText returns the value of an account as JSON.
func balanceText(v sut.Value) json.RawMessage {
	if !v.Present {
		return json.RawMessage("null")
	}
	return json.RawMessage(jsonText(v.Data))
}

// transact makes the transfer. It returns nil steps if nothing can have been written.
func (t transfer) transact(ctx context.Context, conn sut.Conn) ([]payload.Step, error) {
	gets := []sut.Step{{Do: sut.StepGet, Key: t.From}, {Do: sut.StepGet, Key: t.To}}
	res, err := conn.(sut.Transactor).Txn(ctx, sut.Txn{Then: gets})
	if err == nil && len(res.Values) != len(gets) {
		err = errors.New("the answer does not fit the transaction")
	}
	if err != nil {
		return nil, sut.Failed(err)
	}
	from, err1 := payload.Balance(balanceText(res.Values[0]))
	to, err2 := payload.Balance(balanceText(res.Values[1]))
	if err := errors.Join(err1, err2); err != nil {
		return nil, sut.Failed(err)
	}
	if from < t.Amount {
		return nil, sut.Failed(fmt.Errorf("%s holds %d and not %d", t.From, from, t.Amount))
	}
	text := func(n int) string { return fmt.Sprintf("%d:%d", n, t.ID) }
	puts := []sut.Step{{Do: sut.StepPut, Key: t.From, Value: text(from - t.Amount)},
		{Do: sut.StepPut, Key: t.To, Value: text(to + t.Amount)}}
	steps := []payload.Step{{F: "r", Key: t.From, Value: balanceText(res.Values[0])},
		{F: "r", Key: t.To, Value: balanceText(res.Values[1])}}
	for _, p := range puts {
		steps = append(steps, payload.Step{F: "w", Key: p.Key, Value: json.RawMessage(jsonText(p.Value))})
	}
	return steps, commit(ctx, conn, sut.Txn{Then: puts, If: []sut.Condition{
		unchangedCondition(t.From, res.Values[0]), unchangedCondition(t.To, res.Values[1])}})
}
