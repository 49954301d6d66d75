package models

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// withReads returns the model for a store whose reads may be stale. As in a run, one checker checks
// the changes and the final reads, and another checker checks all reads.
func (m Model) withReads(promise sut.Reads) (Model, error) {
	var checkers checkerPair
	switch m.Name {
	case "register", "cas-register":
		checkers = checkerPair{convergedRegisters{m.checker},
			newStaleReads(stale.Register, promise, "write", "put", "cas", "delete")}
	case "set", "set-full", "eventual-set":
		checkers = checkerPair{eventualSet, newStaleReads(stale.Set, promise, "add")}
	case "counter", "eventual-counter":
		checkers.Checker = m.checker
		if m.Name == "counter" {
			checkers.Checker = eventualCounter{m.checker}
		}
		if promise == sut.Sequential {
			checkers.second = sequentialCounts
		}
	default:
		return m, fmt.Errorf("the model %s cannot check %s reads: --reads is for registers, sets and "+
			"counters, and --consistency for transactions", m.Name, promise)
	}
	m.Name += "/" + string(promise)
	m.checker = checkers
	return m, nil
}

// staleReads applies [stale.Checker] to a history that any tool may have recorded. It first
// converts the operations to the form that the built-in workloads record.
type staleReads struct {
	check.Checker
	promise   sut.Reads
	functions []string // the functions that change this kind of object
}

func newStaleReads(kind stale.Kind, promise sut.Reads, functions ...string) *staleReads {
	return &staleReads{stale.Checker(func(string) stale.Kind { return kind }), promise, functions}
}

// Check implements [check.Checker].
func (s *staleReads) Check(ctx context.Context, in *check.Input) check.Result {
	unknownFunction := ""
	h := editOps(in.History, func(_ int32, op *history.Op) {
		switch {
		case isRead(op.F):
			op.F = "read"
		case !slices.Contains(s.functions, op.F):
			unknownFunction = op.F
		case op.F == "cas" && op.Type == history.Fail && op.Error == "":
			// Jepsen records a cas that found another value as a failure without an error. The checker
			// assumes that a failure may break the connection, and so forgets what the client has seen. Here
			// the store did respond, so rewrite the cas as a success that did not swap.
			op.Type, op.Value = history.Ok, json.RawMessage(`{"swapped":false}`)
		}
	})
	if unknownFunction != "" {
		return check.Result{Property: string(s.promise) + " reads",
			Reason: fmt.Sprintf("the model has no function %q", unknownFunction)}
	}
	promises := in.Promises
	promises.Reads = string(s.promise)
	return s.Checker.Check(ctx, &check.Input{History: h, Promises: promises})
}

// sequentialCounts checks that a read of a counter includes what its client has read and added
// before. It replaces [stale.Checker] for counters of other tools, because that checker needs every
// increment to add one and to return the new count. Any client may decrement the counter, so the
// lower bound for a read falls by every decrement that began before the read ended.
var sequentialCounts = opcheck.Checker{ID: "reads", Property: "no client sees a counter go back",
	Evaluate: checkSequentialCounts}

func checkSequentialCounts(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	type session struct {
		process   history.Process
		node, key string
	}
	// lowerBound is a session's last read plus its later increments.
	type lowerBound struct {
		count int64
		proof []*opcheck.Operation // that read and those increments
	}
	bounds := map[session]lowerBound{}
	decrements := decrementsByRead(ev.History)
	readCount := 0
	for c := range ev.All() {
		id := session{c.Begin.Process, c.Begin.Node, c.Begin.Key}
		bound := bounds[id]
		switch {
		case c.Outcome != history.Ok:
			delete(bounds, id) // the client may reconnect, which begins a new session
		case !isRead(c.Begin.F):
			bounds[id] = lowerBound{bound.count + max(counterDelta(&c.Begin), 0), append(bound.proof, c)}
		default:
			n, err := strconv.ParseInt(string(c.Response), 10, 64)
			if err != nil && string(c.Response) != "null" {
				return "", c.Errorf("%.60s is not a count", c.Response)
			}
			if least := bound.count + decrements[c.Done]; n < least && bound.proof != nil {
				ev.ReportWrong(class.NonMonotonicRead, c, append(bound.proof, c), fmt.Sprint(least, " or more"),
					"A read%s returned %d, although the same client's earlier reads and adds put the "+
						"counter at %d or more.", c.KeyPhrase("of"), n, least)
			}
			bounds[id] = lowerBound{n, []*opcheck.Operation{c}}
			readCount++
		}
	}
	ev.Result.Summary = phrase.Count(readCount, "read") + ", by client"
	if readCount == 0 {
		untested = ev.Untested(stale.ErrNoRead)
	}
	return untested, nil
}

// decrementsByRead returns, for the completion of each read, the sum of the negative changes of its
// counter that had begun.
func decrementsByRead(h *history.History) map[int32]int64 {
	byKey, byRead := map[string]int64{}, map[int32]int64{}
	for op := range h.Ops.All() {
		switch {
		case isRead(op.F) && op.Type == history.Ok:
			byRead[int32(op.Index)] = byKey[op.Key]
		case !isRead(op.F) && op.Type == history.Invoke:
			byKey[op.Key] += min(counterDelta(&op), 0)
		}
	}
	return byRead
}
