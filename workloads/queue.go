package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// queues is the number of queues.
const queues = 4

// Queue tests first-in-first-out queues of unique elements. A queue is a text under one key: an
// enqueue appends to it; a dequeue reads it and removes the first element if nothing has changed.
// Clients of a store with native queues use these queues instead; see [sut.Doer].
//
// An enqueue takes an integer. A dequeue returns an integer, or null if the queue was empty; a
// dequeue that ends in info says which element it may have removed, if that is known. At the end
// "list" returns the remaining elements. Native queues are drained instead.
type Queue struct {
	drain bool // the system cannot list elements without removing them
}

// For implements [Fitted].
func (q Queue) For(s sut.System) Workload { return Queue{drain: runsNatively(s, q)} }

// Name implements [Workload].
func (Queue) Name() string { return "queue" }

// Doc implements [Workload].
func (Queue) Doc() string {
	return "enqueue and dequeue: first in, first out, without lost or repeated elements"
}

// Model implements [Workload].
func (Queue) Model() string { return "fifo-queue" }

// Functions implements [Workload].
func (q Queue) Functions() []string {
	if q.drain {
		return []string{"enqueue", "dequeue"}
	}
	return []string{"enqueue", "dequeue", "list"}
}

// Needs implements [Workload].
func (Queue) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleAppend} }

// Checkers implements [Workload].
func (Queue) Checkers() []check.Checker { return []check.Checker{queueChecker} }

// Operations implements [Workload].
func (q Queue) Operations(rng *rand.Rand, load Load) Operations {
	g := &queueOps{workingSet: load.workingSet(rng, "q", queues, 0.55), finalFunction: "list"}
	if q.drain {
		g.finalFunction = "dequeue"
	}
	return beginWith(g, g.withNumber("enqueue"), onSameKey("dequeue"))
}

// queueOps generates the operations of [Queue].
type queueOps struct {
	workingSet           // its reads are dequeues
	finalFunction string // the function that shows what is left at the end
}

// Deeds implements [Workload].
func (Queue) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	switch begin.F {
	case "enqueue":
		return writeEffect(begin.Key, string(begin.Value)+" ", check.Added, outcome), true
	case "dequeue":
		if outcome == history.Fail {
			return nil, true // the element is unknown
		}
		head := ""
		if end != nil && end.Value != nil {
			if head = storedText(end.Value); head == "" {
				return readEffect(begin.Key, ""), true
			}
			head += " "
		}
		return writeEffect(begin.Key, head, check.Took, outcome), true
	case "list":
		if outcome != history.Ok {
			return nil, true
		}
		return readEffect(begin.Key, storedList(end.Value)), true
	}
	return nil, false
}

// Next implements [generator.Generator].
func (g *queueOps) Next(time.Duration, int) (history.Op, generator.State) {
	op := history.Op{F: "dequeue", Key: g.key(g.pick())}
	if g.rng.Float64() >= g.readShare {
		op.F, op.Value = "enqueue", g.nextValue()
	}
	return op, generator.Ready
}

// Final implements [Operations].
func (g *queueOps) Final() []history.Op { return g.onEachKey(g.finalFunction) }

// Do implements [Workload].
func (Queue) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if client, ok := doerOf(conn, "queue"); ok {
		if op.F == "enqueue" {
			return runOnClient(ctx, client, "queue", op, nil)
		}
		return runOnClient(ctx, client, "queue", op, new(json.RawMessage))
	}
	switch op.F {
	case "enqueue":
		err := conn.(sut.Appender).Append(ctx, op.Key, string(op.Value)+" ")
		return Complete(op, false, nil, err)
	case "dequeue":
		return dequeue(ctx, conn.(sut.KV), op)
	case "list":
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		// A queue is stored like a list of [Append], and "a" is the key prefix of such lists.
		return Complete(op, true, storedJSON("a", v), err)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// dequeue removes the first element. A failed read changes nothing, so it is a Fail.
func dequeue(ctx context.Context, kv sut.KV, op history.Op) history.Op {
	v, err := kv.Get(ctx, op.Key)
	if err != nil {
		return Complete(op, true, nil, err)
	}
	head, rest, _ := strings.Cut(v.Data, " ")
	if head == "" {
		return Complete(op, true, json.RawMessage("null"), nil)
	}
	if _, err := strconv.ParseInt(head, 10, 64); err != nil {
		head = jsonText(head)
	}
	res, err := kv.CAS(ctx, op.Key, v.Data, rest)
	switch {
	case err != nil:
		op.Value = json.RawMessage(head)
		return Complete(op, false, nil, err)
	case !res.Swapped:
		return Complete(op, false, nil, sut.Failed(fmt.Errorf("the queue has changed")))
	}
	return Complete(op, false, json.RawMessage(head), nil)
}
