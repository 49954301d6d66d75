package workloads

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

const (
	// listsAtOnce is how many lists grow at the same time; there are half as many registers.
	listsAtOnce = 8
	// listLength is how many elements a list gets before a new list replaces it.
	listLength = 60
)

// Append appends elements to lists, singly and in transactions over several lists and registers. A
// list shows the order of its appends, so transactions can be checked through their dependencies.
//
// An append takes an integer, and a read returns a list of integers. A txn takes and returns a list
// of steps, ["append",key,v], ["r",key,null] and ["w",key,v]; in the response, the value read
// replaces the null of an r. A register is always read before it is written.
//
// A transaction is sent in one of three ways. Usually the client sends its steps as one request. If
// the system cannot append, and for a quarter of the transactions if it can, the client instead
// reads the keys and then writes them on the condition that nothing has changed. A system that has
// only [sut.AblePlainTxn] cannot check conditions, so it never gets this form. If the system
// deduplicates retries, another quarter of the transactions is sent twice in a session.
type Append struct{}

// Name implements [Workload].
func (Append) Name() string { return "append" }

// Doc implements [Workload].
func (Append) Doc() string {
	return "appends to lists, and transactions over lists and registers; strictly serializable"
}

// Model implements [Workload].
func (Append) Model() string { return "list-append" }

// Functions implements [Workload].
func (Append) Functions() []string { return []string{"append", "read", "txn"} }

// Needs implements [Workload].
func (Append) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleTxn} }

// needsNoConditions tells [Fits] that [sut.AblePlainTxn] can replace [sut.AbleTxn].
func (Append) needsNoConditions() {}

// hasOnlyPlainTxns reports whether the transactions of conn cannot have conditions.
func hasOnlyPlainTxns(conn sut.Conn) bool {
	return sut.Can(conn, sut.AblePlainTxn) && !sut.Can(conn, sut.AbleTxn)
}

// Checkers implements [Workload].
func (Append) Checkers() []check.Checker { return []check.Checker{models.Transactions{}} }

// Operations implements [Workload].
func (Append) Operations(rng *rand.Rand, load Load) Operations {
	g := newAppendOps(rng, load)
	return beginWith(g, g.firstAppend, g.txnAfter)
}

func newAppendOps(rng *rand.Rand, load Load) *appendOps {
	w := load.workingSet(rng, "a", listsAtOnce, 0.5)
	return &appendOps{workingSet: w, growingObjects: newGrowingObjects(w.n, listLength),
		registers: Load{}.workingSet(rng, "r", max(w.n/2, 1), 0)}
}

// Deeds implements [Workload].
func (Append) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	switch begin.F {
	case "read":
		if outcome != history.Ok {
			return nil, true
		}
		return txnEffect([]payload.Step{{F: "r", Key: begin.Key, Value: end.Value}}, outcome), true
	case "append":
		return writeEffect(begin.Key, string(begin.Value)+" ", check.Added, outcome), true
	case "txn":
		raw := begin.Value
		if outcome == history.Ok {
			raw = end.Value
		}
		var steps []payload.Step
		if json.Unmarshal(raw, &steps) != nil {
			return nil, false
		}
		return txnEffect(steps, outcome), true
	}
	return nil, false
}

// appendOps generates the operations of [Append]. The embedded workingSet holds the lists.
type appendOps struct {
	workingSet
	growingObjects   // the lists that are growing
	registers        workingSet
	withFailingSteps bool // some transactions end with a step that must fail
}

// Next implements [generator.Generator].
func (g *appendOps) Next(time.Duration, int) (history.Op, generator.State) {
	switch choice := g.rng.IntN(4); {
	case choice == 0 && g.rng.Float64() < g.readShare:
		return history.Op{F: "read", Key: g.randomListKey()}, generator.Ready
	case choice == 0:
		key, v := g.newElement()
		return history.Op{F: "append", Key: key, Value: v}, generator.Ready
	}
	var steps []payload.Step
	for range 1 + g.rng.IntN(4) {
		isRead := g.rng.Float64() < g.readShare
		switch onRegister := g.rng.IntN(4) == 0; {
		case onRegister:
			key := g.registers.key(g.registers.pick())
			steps = append(steps, payload.Step{F: "r", Key: key})
			if !isRead {
				steps = append(steps, payload.Step{F: "w", Key: key, Value: g.nextValue()})
			}
		case isRead:
			steps = append(steps, payload.Step{F: "r", Key: g.randomListKey()})
		default:
			key, v := g.newElement()
			steps = append(steps, payload.Step{F: "append", Key: key, Value: v})
		}
	}
	if g.withFailingSteps && g.rng.IntN(8) == 0 {
		key, v := g.newElement()
		if g.rng.IntN(2) == 0 {
			steps = append(steps, payload.Step{F: payload.StepDelete, Key: key})
		}
		steps = append(steps, payload.Step{F: "append", Key: key, Value: v},
			payload.Step{F: payload.StepIncrement, Key: key})
	}
	return history.Op{F: "txn", Value: payload.JSON(steps)}, generator.Ready
}

// firstAppend is the [requiredOp] that appends to a random list.
func (g *appendOps) firstAppend(history.Op) history.Op {
	key, v := g.newElement()
	return history.Op{F: "append", Key: key, Value: v}
}

// txnAfter returns a transaction that reads the list of an append, and appends to some list.
func (g *appendOps) txnAfter(appended history.Op) history.Op {
	key, v := g.newElement()
	steps := []payload.Step{{F: "r", Key: appended.Key}, {F: "append", Key: key, Value: v}}
	return history.Op{F: "txn", Value: payload.JSON(steps)}
}

// randomListKey returns the key of one of the growing lists.
func (g *appendOps) randomListKey() string { return g.key(g.current[g.pick()]) }

// newElement returns a new element and the key of the list to append it to.
func (g *appendOps) newElement() (key string, v json.RawMessage) {
	return g.key(g.grow(g.pick())), g.nextValue()
}

// Final implements [Operations].
func (g *appendOps) Final() []history.Op {
	return append(g.workingSet.Final(), g.registers.Final()...)
}

// Do implements [Workload].
func (Append) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	_, isNative := doerOf(conn, "append")
	switch op.F {
	case "read":
		if isNative {
			response, err := txnByClient(ctx, conn, []payload.Step{{F: "r", Key: op.Key}})
			if err != nil {
				return Complete(op, true, nil, err)
			}
			return Complete(op, true, response[0].Value, nil)
		}
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		return Complete(op, true, storedJSON(op.Key, v), err)
	case "append":
		if a, ok := asCapability[sut.Appender](conn, sut.AbleAppend); ok && !isNative {
			return Complete(op, false, nil, a.Append(ctx, op.Key, string(op.Value)+" "))
		}
		execute := compareAndWrite
		if isNative {
			execute = txnByClient
		} else if hasOnlyPlainTxns(conn) {
			execute = sendAsTxn
		}
		_, err := execute(ctx, conn, []payload.Step{{F: "append", Key: op.Key, Value: op.Value}})
		return Complete(op, false, nil, err)
	case "txn":
		return transact(ctx, conn, op)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// transact executes a transaction in one of the ways that [Append] describes. The sum of the
// written values selects the way, so the choice needs no random generator.
func transact(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	var steps []payload.Step
	if err := json.Unmarshal(op.Value, &steps); err != nil {
		return Complete(op, false, nil, sut.Failed(err))
	}
	readOnly := true
	var sum int64
	for _, s := range steps {
		readOnly = readOnly && s.F == "r"
		n, _ := strconv.ParseInt(string(s.Value), 10, 64) // null counts as 0
		sum += n
	}
	execute := sendAsTxn
	send := func(conn sut.Conn) history.Op {
		response, err := execute(ctx, conn, steps)
		return Complete(op, readOnly, response, err)
	}
	_, isNative := doerOf(conn, "append")
	canAppend := sut.Can(conn, sut.AbleAppend)
	canRetry := sut.Can(conn, sut.AbleRetry)
	prefersConditional := sum%4 == 1 && !payload.MustFail(steps)
	switch {
	case isNative:
		execute = txnByClient
	case !hasOnlyPlainTxns(conn) && (!canAppend || prefersConditional):
		execute = compareAndWrite
	case canRetry && sum%4 == 2:
		return sendTwice(ctx, conn, op, send)
	}
	return send(conn)
}
