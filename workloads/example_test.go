package workloads_test

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

// A dispenser is a connection to a store that hands out numbered tickets.
type dispenser interface {
	Take(ctx context.Context) (ticket int, err error)
}

// uniqueTickets checks that no ticket is handed out twice.
type uniqueTickets struct{}

func (uniqueTickets) Name() string { return "unique-tickets" }

func (uniqueTickets) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "no ticket is handed out twice"} // Unknown until it is decided
	calls, err := in.Calls()
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	takenBy := map[string]int64{} // by ticket, the index of the invocation that got it
	for _, call := range calls {
		if call.Outcome != history.Ok {
			continue
		}
		ticket, index := string(in.History.Completion(&call).Value), in.History.Invocation(&call).Index
		if first, taken := takenBy[ticket]; taken {
			res.Validity, res.Reason = check.Invalid, "Ticket "+ticket+" was handed out twice."
			res.Findings = []check.Finding{
				{Class: "duplicate ticket", Text: res.Reason, Ops: []int64{first, index}, Time: call.From},
			}
			return res
		}
		takenBy[ticket] = index
	}
	res.Validity = check.Valid
	return res
}

// wrapsAround is a broken store: it starts again after three tickets.
type wrapsAround struct{ taken int }

func (*wrapsAround) Close() error { return nil }

func (s *wrapsAround) Take(context.Context) (int, error) {
	s.taken++
	return s.taken % 3, nil
}

// A workload with its own kind of connection and its own checker.
func ExampleNew() {
	tickets := workloads.New(workloads.Spec[dispenser]{
		Name:      "tickets",
		Doc:       "take numbered tickets; no ticket is handed out twice",
		Needs:     []sut.Ability{"tickets"}, // the system lists it in its Abilities
		Functions: []string{"take"},
		Next:      func(*rand.Rand, int) history.Op { return history.Op{F: "take"} },
		Do: func(ctx context.Context, conn dispenser, op history.Op) history.Op {
			ticket, err := conn.Take(ctx)
			return workloads.Complete(op, false, ticket, err)
		},
		Checkers: []check.Checker{uniqueTickets{}},
	})

	// raftcheck does the rest, with many clients and under faults. Here, one client takes four
	// tickets.
	ctx, conn, h := context.Background(), &wrapsAround{}, &history.History{Complete: true}
	ops := tickets.Operations(rand.New(rand.NewPCG(1, 2)), workloads.Load{})
	for i := range int64(4) {
		op, _ := ops.Next(0, 0)
		op.Index, op.Type = 2*i, history.Invoke
		h.Ops.Append(op)
		op.Index++
		h.Ops.Append(tickets.Do(ctx, conn, op))
	}
	verdict := check.Judge(ctx, &check.Input{History: h}, tickets.Checkers())
	fmt.Println(verdict.Validity, "-", verdict.Reason)
	// Output: invalid - unique-tickets: Ticket 1 was handed out twice.
}
