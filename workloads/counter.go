package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// counters is the number of counters.
const counters = 8

// Counter increments counters by one, and reads them. An increment returns the new value, so each
// value of a counter belongs to exactly one increment.
//
// [Retry] uses two more functions. "add-once" sends an increment until it gets a response, and then
// once more. It returns {"value":n}, or {"value":n,"again":m} if the second response differed, or
// {"value":n,"garbage":text} if the second response could not be parsed. If the argument is
// "lasting", the result may also identify the request. "add-again" takes that result as its
// argument, sends the same request much later, if possible through another node, and returns the
// store's response.
type Counter struct{}

// Name implements [Workload].
func (Counter) Name() string { return "counter" }

// Doc implements [Workload].
func (Counter) Doc() string {
	return "increments are applied once, even if they are sent again; reads are exact"
}

// Model implements [Workload].
func (Counter) Model() string { return "counter" }

// Functions implements [Workload].
func (Counter) Functions() []string { return []string{"add", "read"} }

// Needs implements [Workload].
func (Counter) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleIncrement} }

// Checkers implements [Workload].
func (Counter) Checkers() []check.Checker { return []check.Checker{counterChecker} }

// Deeds implements [Workload].
func (Counter) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	var text string // unknown without a response
	if outcome == history.Ok {
		text = string(end.Value)
	}
	switch begin.F {
	case "read":
		if outcome != history.Ok {
			return nil, true
		}
		if text == "0" {
			text = "" // an absent key counts as 0
		}
		return readEffect(begin.Key, text), true
	case "add-once":
		var response addOnceResult
		if outcome == history.Ok {
			if json.Unmarshal(end.Value, &response) != nil {
				return nil, false
			}
			text = strconv.FormatInt(response.Value, 10)
		}
	case "add":
	case "add-again":
		return nil, true
	default:
		return nil, false
	}
	return writeEffect(begin.Key, text, check.Counted, outcome), true
}

// Operations implements [Workload].
func (Counter) Operations(rng *rand.Rand, load Load) Operations {
	g := newCounterOps(rng, load, "add")
	return beginWith(g, g.firstAdd)
}

// Do implements [Workload].
func (Counter) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if client, ok := doerOf(conn, "counter"); ok {
		return runOnClient(ctx, client, "counter", op, new(int64))
	}
	switch op.F {
	case "read":
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		return Complete(op, true, counterValue(v), err)
	case "add":
		n, err := conn.(sut.Incrementer).Increment(ctx, op.Key, 1)
		return Complete(op, false, n, err)
	case "add-once":
		response, err := addOnce(ctx, conn, op)
		return Complete(op, false, response, err)
	case "add-again":
		n, err := addAgain(ctx, conn, op)
		return Complete(op, true, n, err) // the first request already took effect
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// counterValue returns the value of a counter's key: 0 if it is absent, and a JSON string if it is
// not a number.
func counterValue(v sut.Value) json.RawMessage {
	if !v.Present {
		return json.RawMessage("0")
	}
	if n, err := strconv.ParseInt(v.Data, 10, 64); err == nil {
		return strconv.AppendInt(nil, n, 10)
	}
	return json.RawMessage(jsonText(v.Data))
}

// addOnceResult is the result of "add-once", an increment that was sent at least twice.
type addOnceResult struct {
	// Value is the count in the first response.
	Value int64 `json:"value"`
	// Again is the count in the second response, if it differs from Value.
	Again *int64 `json:"again,omitempty"`
	// Garbage is the error of the second response, if it could not be parsed.
	Garbage string `json:"garbage,omitempty"`
	// Request names the request, if it can be sent again later.
	Request string `json:"request,omitempty"`
}

// lateRetryArg is the argument of an increment that will be sent again later.
const lateRetryArg = `"lasting"`

// attemptTimeout is the time limit of one attempt of a request that is sent again.
const attemptTimeout = 500 * time.Millisecond

// addOnce sends an increment until it is answered, and then once more. The first response stays
// valid whatever happens to the second request.
func addOnce(ctx context.Context, conn sut.Conn, op history.Op) (any, error) {
	var retryConn sut.Conn
	var request string
	var err error
	if r, ok := conn.(sut.Repeater); ok && string(op.Value) == lateRetryArg {
		retryConn, request, err = r.Lasting(ctx)
	} else {
		retryConn, err = conn.(sut.Retrier).Once(ctx)
	}
	if err != nil {
		return nil, sut.Failed(err)
	}
	send := func() (int64, error) {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		return retryConn.(sut.Incrementer).Increment(ctx, op.Key, 1)
	}
	maybeApplied := false // an attempt may have had an effect
	for {
		n, err := send()
		if err == nil {
			response := addOnceResult{Value: n, Request: request}
			switch again, err := send(); {
			case sut.IsUnreadable(err):
				response.Garbage = err.Error()
			case err == nil && again != n:
				response.Again = &again
			}
			return response, nil
		}
		maybeApplied = maybeApplied || !sut.Definite(err)
		switch {
		case !maybeApplied:
			return nil, err
		case ctx.Err() != nil:
			// The last error proves nothing about earlier attempts.
			//nolint:errorlint // not wrapped, so that it does not count as definite
			return nil, fmt.Errorf("no attempt was answered, the last with %v", err)
		}
		wait.Sleep(ctx, attemptTimeout/10)
	}
}

// addAgain sends the request of an earlier increment again.
func addAgain(ctx context.Context, conn sut.Conn, op history.Op) (any, error) {
	var first addOnceResult
	if err := json.Unmarshal(op.Value, &first); err != nil {
		return nil, err
	}
	retryConn, err := conn.(sut.Repeater).Repeat(first.Request)
	if err != nil {
		return nil, err
	}
	return retryConn.(sut.Incrementer).Increment(ctx, op.Key, 1)
}

// Retry is the counter with requests that are sent more than once.
type Retry struct{ Counter }

// Name implements [Workload].
func (Retry) Name() string { return "counter-retry" }

// Doc implements [Workload].
func (Retry) Doc() string {
	return "the counter, with every increment sent at least twice and applied once"
}

// Functions implements [Workload].
func (Retry) Functions() []string { return []string{"add-once", "read"} }

// Needs implements [Workload].
func (Retry) Needs() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleIncrement, sut.AbleRetry}
}

// Operations implements [Workload].
func (Retry) Operations(rng *rand.Rand, load Load) Operations {
	g := newCounterOps(rng, load, "add-once")
	g.retryRNG = rand.New(rand.NewPCG(rng.Uint64(), 0))
	return beginWith(g, g.firstAdd)
}

func newCounterOps(rng *rand.Rand, load Load, add string) *counterOps {
	return &counterOps{workingSet: load.workingSet(rng, "c", counters, 0.5), addFunction: add}
}

// counterOps generates the operations of [Counter] and [Retry].
type counterOps struct {
	workingSet
	addFunction string // "add" or "add-once"

	// retryRNG decides when increments are repeated; it is nil for [Counter]. Its use depends on when
	// operations end, so sharing rng would make the other random choices depend on timing.
	retryRNG *rand.Rand
	lastNode string // the node that carried out the latest increment
	repeats  []pendingRepeat
}

// firstAdd is the [requiredOp] that increments a random counter.
func (g *counterOps) firstAdd(history.Op) history.Op {
	return history.Op{F: g.addFunction, Key: g.key(g.pick())}
}

// pendingRepeat is an answered increment that will be sent again.
type pendingRepeat struct {
	history.Op
	due time.Duration
}

const (
	// One increment in lateRetryEvery is sent again much later.
	lateRetryEvery = 4
	// The delay is one of delaySteps values that start at minDelay and double with each step.
	minDelay, delaySteps = 250 * time.Millisecond, 6
	// A node that is not the leader refuses the repeated request. One refused request in giveUpEvery
	// is given up; the others are sent again.
	giveUpEvery = 4
	// otherNodeLimit is how much longer a repeat waits for another node to take over the increments.
	otherNodeLimit = 10 * time.Second
)

// Update implements [generator.Generator].
func (g *counterOps) Update(done history.Op) {
	var response addOnceResult
	switch {
	case done.F == "add-again" && done.Type == history.Fail && g.retryRNG.IntN(giveUpEvery) > 0:
		done.Node = "" // this repeat need not wait for another node again
		g.repeats = append(g.repeats, pendingRepeat{done, done.Time + minDelay})
	case done.F == "add-once" && done.Type == history.Ok &&
		json.Unmarshal(done.Value, &response) == nil:
		g.lastNode = done.Node
		if response.Request != "" {
			delay := minDelay << g.retryRNG.IntN(delaySteps)
			g.repeats = append(g.repeats, pendingRepeat{done, done.Time + delay})
		}
	}
}

// dueRepeat returns an increment that is due to be sent again. The operation names no node, because
// a client that switches nodes loses its connection and its session.
func (g *counterOps) dueRepeat(now time.Duration) (history.Op, bool) {
	i := slices.IndexFunc(g.repeats, func(r pendingRepeat) bool {
		return now >= r.due && (r.Node != g.lastNode || now >= r.due+otherNodeLimit)
	})
	if i < 0 {
		return history.Op{}, false
	}
	first := g.repeats[i]
	g.repeats = slices.Delete(g.repeats, i, i+1)
	return history.Op{F: "add-again", Key: first.Key, Value: first.Value}, true
}

// Next implements [generator.Generator].
func (g *counterOps) Next(now time.Duration, _ int) (history.Op, generator.State) {
	if op, ok := g.dueRepeat(now); ok {
		return op, generator.Ready
	}
	op := history.Op{F: g.addFunction, Key: g.key(g.pick())}
	switch {
	case g.rng.Float64() < g.readShare:
		op.F = "read"
	case g.retryRNG != nil && g.rng.IntN(lateRetryEvery) == 0:
		op.Value = json.RawMessage(lateRetryArg)
	}
	return op, generator.Ready
}
