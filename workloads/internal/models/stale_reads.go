package models

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// withReads returns the model for a store whose reads may be stale. As in a run, one checker checks
// the changes and the final reads, and another checker checks all reads.
func (m Model) withReads(reads sut.Reads) (Model, error) {
	var both staleCheckers
	switch m.Name {
	case "register", "cas-register":
		both = staleCheckers{convergedRegisters{m.checker},
			newStaleReads(stale.Register, reads, "write", "put", "cas", "delete")}
	case "set", "set-full", "eventual-set":
		both = staleCheckers{eventualSet, newStaleReads(stale.Set, reads, "add")}
	case "counter", "eventual-counter":
		if both.Checker = m.checker; m.Name == "counter" {
			both.Checker = eventualCounter{m.checker}
		}
		if reads == sut.Sequential {
			both.reads = sequentialCounts
		}
	default:
		return m, fmt.Errorf("the model %s cannot check %s reads: --reads is for registers, sets and "+
			"counters, and --consistency for transactions", m.Name, reads)
	}
	m.Name, m.checker = m.Name+"/"+string(reads), both
	return m, nil
}

// staleCheckers is the checker of changes and final reads, together with the checker of all reads.
// reads is nil if the first checker does both.
type staleCheckers struct {
	check.Checker
	reads check.Checker
}

// staleReads applies [stale.Checker] to a history that any tool may have recorded.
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
	unknown := ""
	h := editOps(in.History, func(_ int32, op *history.Op) {
		switch {
		case isRead(op.F):
			op.F = "read"
		case !slices.Contains(s.functions, op.F):
			unknown = op.F
		case op.F == "cas" && op.Type == history.Fail && op.Error == "":
			// The store has answered, so the client still has its connection.
			op.Type, op.Value = history.Ok, json.RawMessage(`{"swapped":false}`)
		}
	})
	if unknown != "" {
		return check.Result{Property: string(s.promise) + " reads",
			Reason: fmt.Sprintf("the model has no function %q", unknown)}
	}
	promises := in.Promises
	promises.Reads = string(s.promise)
	return s.Checker.Check(ctx, &check.Input{History: h, Promises: promises})
}

// sequentialCounts checks that a read of a counter includes what its client has read and added
// before. [stale.Checker] needs increments by one that return the new count, which other tools do
// not record. The check is sound: it allows for every decrement that had begun.
var sequentialCounts = opcheck.Checker{ID: "reads", Property: "no client sees a counter go back",
	Evaluate: checkSequentialCounts}

func checkSequentialCounts(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	type session struct {
		process   history.Process
		node, key string
	}
	type seen struct {
		count int64
		by    []*opcheck.Operation
	}
	sessions, decrements, reads := map[session]seen{}, decrementsByRead(ev.History), 0
	for c := range ev.All() {
		at := session{c.Begin.Process, c.Begin.Node, c.Begin.Key}
		s := sessions[at]
		switch {
		case c.Outcome != history.Ok:
			delete(sessions, at)
		case !isRead(c.Begin.F):
			sessions[at] = seen{s.count + max(counterDelta(&c.Begin), 0), append(s.by, c)}
		default:
			n, err := strconv.ParseInt(string(c.Response), 10, 64)
			if err != nil && string(c.Response) != "null" {
				return "", c.Errorf("%.60s is not a count", c.Response)
			}
			if least := s.count + decrements[c.Done]; n < least && s.by != nil {
				ev.ReportWrong(class.NonMonotonicRead, c, append(s.by, c), fmt.Sprint(least, " or more"),
					"A read%s returned %d, although the same client's earlier reads and adds put the "+
						"counter at %d or more.", c.KeyPhrase("of"), n, least)
			}
			sessions[at] = seen{n, []*opcheck.Operation{c}}
			reads++
		}
	}
	if ev.Result.Summary = phrase.Count(reads, "read") + ", by client"; reads == 0 {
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
