package apicheck

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// counter is a store whose write returns the next number. It states that number, or whether it is
// below 3, for each promise.
type counter struct{ n int }

func (c *counter) Send(_ context.Context, op history.Op, _ bool) history.Op {
	c.n++
	r, _ := api.ResultOf(&op)
	r.Status, r.Body = 200, fmt.Appendf(nil, `{"token":%d}`, c.n)
	n, isSmall := fmt.Append(nil, c.n), fmt.Append(nil, c.n < 3)
	r.Stated = &api.Stated{Values: map[api.Promise][]json.RawMessage{
		api.Unique: {n}, api.Increases: {n}, api.Always: {isSmall}}}
	op.Type = history.Ok
	op.Value, _ = json.Marshal(r)
	return op
}

// forgetfulHistory has three writes, and a fourth after the counter has lost one of them.
func forgetfulHistory(t *testing.T) *history.History {
	t.Helper()
	var r recorder
	r.observe("n1", "status", `{"role": "leader"}`)
	store := &counter{}
	for i := range 4 {
		if i == 3 {
			store.n--
		}
		op := api.Request{Name: "acquire"}.Op(api.Write)
		op.Node, op.Type = "n1", history.Invoke
		r.add(op)
		r.add(store.Send(t.Context(), op, false))
	}
	script, err := Script(&r.History)
	if err != nil {
		t.Fatal(err)
	}
	description := &api.Description{Writes: []api.Template{{Name: "acquire"}}}
	a := reference.NewAnalysis(script)
	for plan, ok := a.Next(); ok; plan, ok = a.Next() {
		run := reference.Execute(t.Context(), script, plan, description, &counter{})
		a.Add(run)
		err := run.Record(func(f string, value any) error {
			raw, err := json.Marshal(value)
			r.observe("", f, string(raw))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return &r.History
}

func TestFindingExamplesOnWhichAllReplicasAgree(t *testing.T) {
	var examples []findingtest.Example
	synctest.Test(t, func(t *testing.T) {
		in := &check.Input{History: forgetfulHistory(t)}
		in.Promises.APIPromises = map[string]map[string]string{
			"acquire": {api.Unique: "token", api.Increases: "token", api.Always: ".token < 3"}}
		for _, checker := range []check.Checker{SameAsReference{}, StatedPromises{}} {
			for _, f := range checker.Check(t.Context(), in).Findings {
				examples = append(examples, findingtest.Example{Class: f.Class, Text: f.Text})
			}
		}
	})
	findingtest.Check(t, "Bugs on which all replicas agree", examples)
}
