package workloads

import (
	"cmp"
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
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/workloads/internal/models"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// registerKeys is the number of registers. There are enough of them that operations on different
// keys rarely depend on each other, and few enough that each is busy and is read again by other
// clients.
const registerKeys = 20

// Register reads, writes and compare-and-sets many independent registers. No value is written
// twice, so a read shows which write it saw, and indeterminate writes are cheap to check. Some
// writes go to a key that is never written again, so that the final reads show if they were lost.
//
// Values are JSON integers. A read answers a value, or null if the key is absent; a cas takes
// [old,new] and answers {"swapped":bool} and, if it was not swapped and the store returns the value
// it found, {"found":value}. Answers carry the version of what was written or found, if the store
// returns it.
type Register struct{}

// Name implements [Workload].
func (Register) Name() string { return "register" }

// Doc implements [Workload].
func (Register) Doc() string {
	return "read, write and compare-and-set of single keys; linearizable per key"
}

// Model implements [Workload].
func (Register) Model() string { return "cas-register" }

// Functions implements [Workload].
func (Register) Functions() []string { return []string{"read", "write", "cas"} }

// Needs implements [Workload].
func (Register) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV} }

// Traits returns the [Traits] of the workload: all its operations are checked live.
func (Register) Traits() Traits { return Traits{Live: func(*history.Op) bool { return true }} }

// Operations implements [Workload].
func (Register) Operations(rng *rand.Rand, load Load) Operations {
	g := newRegisterOps(rng, load)
	return beginWith(g, g.withNumber("write"), g.casAfter)
}

func newRegisterOps(rng *rand.Rand, load Load) *registerOps {
	return &registerOps{workingSet: load.workingSet(rng, "k", registerKeys, 0.5),
		sizes: load.sizes(rng), found: map[string]int64{}}
}

// Checkers implements [Workload].
func (Register) Checkers() []check.Checker {
	return []check.Checker{newRegisterChecker(), models.Versions}
}

// registerChecker checks the linearizability of registers that are all read at the end.
type registerChecker struct{ *linearizability.Checker }

func newRegisterChecker() registerChecker {
	return registerChecker{linearizability.NewChecker(linearizability.Options{})}
}

// Needs returns the checker's [check.Evidence].
func (registerChecker) Needs() check.Evidence { return check.FinalReads }

// Deeds implements [Workload].
func (Register) Deeds(begin, end *history.Op, how history.Type) ([]check.Effect, bool) {
	key := begin.Key
	switch begin.F {
	case "read":
		if how != history.Ok {
			return nil, true
		}
		return readEffect(key, storedText(end.Value)), true
	case "write":
		return writeEffect(key, storedText(begin.Value), check.Wrote, how), true
	case "cas":
		var pair [2]json.RawMessage
		if json.Unmarshal(begin.Value, &pair) != nil {
			return nil, false
		}
		effects := writeEffect(key, storedText(pair[1]), check.Wrote, how)
		if how != history.Ok {
			return effects, true
		}
		var answer payload.CASAnswer
		if json.Unmarshal(end.Value, &answer) != nil {
			return nil, false
		}
		if answer.Swapped {
			effects[0].Saw = []check.Text{{Key: key, Text: storedText(pair[0])}}
			return effects, true
		}
		effects[0].Outcome = history.Fail
		if answer.Found != nil {
			effects = append(effects, readEffect(key, storedText(*answer.Found))...)
		}
		return effects, true
	}
	return nil, false
}

// registerOps draws operations. By default half of them are reads, and the rest are writes. If a
// value of the key is known, half of these writes become compare-and-sets from the value seen last,
// so most compare-and-sets succeed.
type registerOps struct {
	workingSet
	sizes   func() int       // returns the size of the next value
	found   map[string]int64 // by key, the value seen last
	deletes bool             // turns a third of the writes into deletes
	// rewrites makes half of the writes repeat the value that was seen last.
	rewrites bool
	// eager uses a value for a cas as soon as a write of it is generated. So the cas may come too
	// early and fail, although it would succeed a moment later.
	eager bool

	once onceKeys
	// toDelete is a key of once for the next delete, so that a lost delete stays visible too.
	toDelete string
}

func (g *registerOps) Next(time.Duration, int) (history.Op, generator.State) {
	op := history.Op{Key: g.key(g.pick())}
	old, known := g.found[op.Key]
	switch {
	case g.rng.Float64() < g.reads:
		op.F = "read"
	case known && g.rng.IntN(2) == 0:
		op.F = "cas"
		op.Value = fmt.Appendf(nil, "[%d,%d]", old, g.value(op.Key))
	case g.deletes && g.rng.IntN(3) == 0:
		op.F, op.Key, g.toDelete = "delete", cmp.Or(g.toDelete, op.Key), ""
	case g.rewrites && known && g.rng.IntN(2) == 0:
		op.F = "write"
		op.Value = strconv.AppendInt(nil, old, 10)
	default:
		op = g.write(op.Key)
	}
	return op, generator.Ready
}

// write returns a write of a new value, to key or to a key of its own. The values of such keys are
// short, since the store has to keep them all. There are no such keys if the load has a single key,
// which may be all that the store has, or if only versions are checked.
func (g *registerOps) write(key string) history.Op {
	i, once := g.once.next()
	if !once || g.n == 1 || g.rewrites {
		return history.Op{F: "write", Key: key, Value: strconv.AppendInt(nil, g.value(key), 10)}
	}
	if key = g.key(g.n + i); i%2 == 0 {
		g.toDelete = key
	}
	return history.Op{F: "write", Key: key, Value: g.next()}
}

// casAfter returns a compare-and-set from the value of a write.
func (g *registerOps) casAfter(write history.Op) history.Op {
	return history.Op{F: "cas", Key: write.Key,
		Value: fmt.Appendf(nil, "[%s,%d]", write.Value, g.value(write.Key))}
}

// value returns an unused value for a key.
func (g *registerOps) value(key string) int64 {
	value := sized(g.number(), g.sizes())
	if g.eager {
		g.found[key] = value
	}
	return value
}

func (g *registerOps) Update(done history.Op) {
	if wasSkipped(done) {
		if done.F == "write" && g.once.count > 0 && done.Key == g.key(g.n+g.once.count-1) {
			g.once.count, g.toDelete = g.once.count-1, "" // each key costs final reads
		}
		return
	}
	if done.F == "delete" {
		delete(g.found, done.Key)
	}
	if done.Type != history.Ok || done.F == "cas" {
		return
	}
	if v, err := strconv.ParseInt(string(done.Value), 10, 64); err == nil {
		g.found[done.Key] = v
	}
}

// Do implements [Workload].
func (Register) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	kv, ok := conn.(sut.KV)
	if !ok {
		return Complete(op, false, nil, sut.Failed(fmt.Errorf("the system is not a key-value store")))
	}
	switch op.F {
	case "read":
		v, err := kv.Get(ctx, op.Key)
		op.Version = v.Version
		return Complete(op, true, registerValue(v), err)
	case "write":
		text := padded(string(op.Value))
		versioned, ok := offered[sut.VersionedWriter](kv, sut.AbleVersions)
		if !ok {
			return Complete(op, false, nil, kv.Put(ctx, op.Key, text))
		}
		var err error
		op.Version, err = versioned.PutVersioned(ctx, op.Key, text)
		return Complete(op, false, nil, err)
	case "cas":
		return registerCAS(ctx, kv, op)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

func registerCAS(ctx context.Context, kv sut.KV, op history.Op) history.Op {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return Complete(op, false, nil, sut.Failed(fmt.Errorf("cas of %s: %w", op.Value, err)))
	}
	res, version, err := swapVersioned(ctx, kv, op.Key, padded(string(pair[0])),
		padded(string(pair[1])))
	if err != nil {
		return Complete(op, false, nil, err)
	}
	op.Version = version
	answer := payload.CASAnswer{Swapped: res.Swapped}
	if !res.Swapped && res.Found != nil {
		answer.Found, op.Version = new(registerValue(*res.Found)), res.Found.Version
	}
	return Complete(op, false, answer, nil)
}

// swapVersioned does a compare-and-set, and returns the new version if the store supports it.
func swapVersioned(
	ctx context.Context, kv sut.KV, key, old, new string,
) (res sut.CASResult, version uint64, err error) {
	if versioned, ok := offered[sut.VersionedWriter](kv, sut.AbleVersions); ok {
		return versioned.CASVersioned(ctx, key, old, new)
	}
	res, err = kv.CAS(ctx, key, old, new)
	return res, 0, err
}

// registerValue returns what the store holds, as JSON. A text that is not JSON becomes a JSON
// string, which no client wrote, so that the checker reports it.
func registerValue(v sut.Value) json.RawMessage {
	if !v.Present {
		return json.RawMessage("null")
	}
	if text := strings.TrimRight(v.Data, " "); json.Valid([]byte(text)) && padded(text) == v.Data {
		return json.RawMessage(text)
	}
	return payload.JSON(describeAltered(v.Data))
}
