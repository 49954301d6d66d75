package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// wholeAPI sends the store's own requests, which its system file lists; see package [api].
type wholeAPI struct {
	description *api.Description // nil until [wholeAPI.For] has found it
}

// Name implements [Workload].
func (wholeAPI) Name() string { return api.Workload }

// Doc implements [Workload].
func (wholeAPI) Doc() string {
	return "the store's own requests; all nodes must give the same responses, and keep them"
}

// Model implements [Workload].
func (wholeAPI) Model() string { return api.Workload }

// Functions implements [Workload].
func (wholeAPI) Functions() []string { return []string{api.Write} }

// Needs implements [Workload].
func (wholeAPI) Needs() []sut.Ability { return []sut.Ability{sut.AbleAll(api.Workload)} }

// For implements [Fitted].
func (wholeAPI) For(s sut.System) Workload { return wholeAPI{capability.Of(s).API} }

// Checkers implements [Workload]. It omits the checkers of the store's own requests: the run adds
// them to any history that has such requests.
func (wholeAPI) Checkers() []check.Checker { return []check.Checker{noModel{}} }

// noModel takes the place of the linearizability checker, so that reports say that it is missing.
type noModel struct{}

// Name implements [check.Checker].
func (noModel) Name() string { return "linearizability" }

// Check implements [check.Checker].
func (noModel) Check(context.Context, *check.Input) check.Result {
	res := check.Result{Property: "linearizable reads and writes"}
	res.Skip("linearizability was not checked, since the store's own requests have no model", "")
	return res
}

// Deeds implements [Workload].
func (wholeAPI) Deeds(*history.Op, *history.Op, history.Type) ([]check.Effect, bool) {
	return nil, false
}

// Do implements [Workload]. A request that the store refuses counts as Ok, since it was served.
func (wholeAPI) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	sender, canSend := conn.(api.Sender)
	invocation, isRequest := api.ResultOf(&op)
	if !canSend || !isRequest {
		return Complete(op, true, nil, sut.Own(errors.New("the system has no such request")))
	}
	if invocation.AtCheckpoint {
		ctx = api.WithAllPages(ctx)
	}
	result, err := sender.SendRequest(ctx, invocation.Request)
	if !op.OnlyReads() {
		result.Response = result.Limit(api.MaxWriteBody)
	} else if !invocation.AtCheckpoint {
		result.Response = result.Limit(api.MaxOperationBody)
	}
	if api.IsStep(&op) && result.Sent != "" { // a report shows the request even if it fails
		op.Value, _ = json.Marshal(result) // it has only strings, numbers and valid JSON
	}
	return Complete(op, op.OnlyReads(), result, err)
}

// Operations implements [Workload].
func (w wholeAPI) Operations(rng *rand.Rand, load Load) Operations {
	g := api.NewGenerator(w.description, rng)
	if load.AllWrites {
		g.ChooseAll()
	}
	return beginWith(apiOps{g})
}

// apiOps generates the operations of [wholeAPI].
type apiOps struct{ *api.Generator }

// Next implements [generator.Generator].
func (o apiOps) Next(time.Duration, int) (history.Op, generator.State) {
	return o.Generator.Next(), generator.Ready
}

// Final implements [Operations]. The last checkpoint compares the state, so one read is enough to
// show that each node serves.
func (o apiOps) Final() []history.Op {
	for _, r := range o.CheckpointReads() {
		if len(r.Args) == 0 && !o.IsLeaderOnly(r.Name) {
			return []history.Op{r.Op(api.Read)}
		}
	}
	return nil
}

// APIGenerator returns the generator of the store's own requests, or nil if r sends none.
func (r *requiredFirst) APIGenerator() *api.Generator {
	ops, _ := r.Operations.(apiOps)
	return ops.Generator
}
