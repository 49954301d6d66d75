package main

import (
	"context"
	"math/rand/v2"
	"net/http"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
	"github.com/raftcheck/raftcheck/workloads"
)

// tickets returns a workload in which clients take numbered tickets.
func tickets() workloads.Workload {
	return workloads.New(workloads.Spec[conn]{
		Name: "tickets", Doc: "take numbered tickets; no ticket is handed out twice",
		Needs: []sut.Ability{"tickets"}, Functions: []string{"take"},
		Next: func(*rand.Rand, int) history.Op { return history.Op{F: "take"} },
		Do: func(ctx context.Context, c conn, op history.Op) history.Op {
			var ticket struct{ Value string }
			err := c.call(ctx, web.Request{Method: http.MethodPost, Path: "/v1/increment",
				Body: []byte(`{"key":"tickets"}`)}, &ticket)
			return workloads.Complete(op, false, ticket.Value, err)
		},
		Checkers: []check.Checker{unique{}},
	})
}

// unique checks that no ticket is handed out twice.
type unique struct{}

func (unique) Name() string { return "unique-tickets" }

func (unique) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "no ticket is handed out twice"} // unknown until it is decided
	calls, err := in.Calls()
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	takenBy := map[string]int64{} // by ticket, the operation that got it
	for _, call := range calls {
		if call.Outcome != history.Ok {
			continue
		}
		ticket, op := string(in.History.Completion(&call).Value), int64(call.Invoke)
		if first, taken := takenBy[ticket]; taken {
			res.Validity, res.Reason = check.Invalid, "Ticket "+ticket+" was handed out twice."
			res.Findings = []check.Finding{
				{Class: "duplicate ticket", Text: res.Reason, Ops: []int64{first, op}, Time: call.From}}
			return res
		}
		takenBy[ticket] = op
	}
	if res.Reason = "no ticket was handed out"; len(takenBy) > 0 {
		res.Validity, res.Reason = check.Valid, ""
	}
	return res
}
