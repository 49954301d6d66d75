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
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// registerKeys is the number of registers. There are enough of them that operations on different
// keys rarely depend on each other, and few enough that each is busy and is read again by other
// clients.
const registerKeys = 20

// Register reads, writes and compare-and-sets many independent registers. No value is written
// twice, so a read shows which write it saw, and indeterminate writes are cheap to check. Some
// writes go to a key that is never written again, so that the final reads show if they were lost.
//
// Values are JSON integers. A read returns a value, or null if the key is absent; a cas takes
// [old,new] and returns {"swapped":bool} and, if it was not swapped and the store returns the value
// it found, {"found":value}. Responses carry the version of what was written or found, if the store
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
		nextSize: load.sizeSampler(rng), lastSeen: map[string]int64{}}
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
func (Register) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	key := begin.Key
	switch begin.F {
	case "read":
		if outcome != history.Ok {
			return nil, true
		}
		return readEffect(key, storedText(end.Value)), true
	case "write":
		return writeEffect(key, storedText(begin.Value), check.Wrote, outcome), true
	case "cas":
		var pair [2]json.RawMessage
		if json.Unmarshal(begin.Value, &pair) != nil {
			return nil, false
		}
		effects := writeEffect(key, storedText(pair[1]), check.Wrote, outcome)
		if outcome != history.Ok {
			return effects, true
		}
		var response payload.CASResponse
		if json.Unmarshal(end.Value, &response) != nil {
			return nil, false
		}
		if response.Swapped {
			effects[0].Saw = []check.Text{{Key: key, Text: storedText(pair[0])}}
			return effects, true
		}
		effects[0].Outcome = history.Fail
		if response.Found != nil {
			effects = append(effects, readEffect(key, storedText(*response.Found))...)
		}
		return effects, true
	}
	return nil, false
}

// registerOps generates operations. By default half of them are reads, and the rest are writes. If
// a value of the key is known, half of these writes become compare-and-sets from the value seen
// last, so most compare-and-sets succeed.
type registerOps struct {
	workingSet
	nextSize func() int       // returns the size of the next value; see [Load.sizeSampler]
	lastSeen map[string]int64 // by key, the value seen last
	deletes  bool             // turns a third of the writes into deletes
	// rewrites makes half of the writes repeat the value that was seen last.
	rewrites bool
	// eagerCAS lets a cas expect a value as soon as the write of that value is generated. Such a cas
	// may arrive before the write and fail, although a retry would succeed.
	eagerCAS bool

	writeOnce writeOnceKeys
	// toDelete is a write-once key that the next delete removes, or "". The key is never written
	// again, so the final reads show if the delete was lost.
	toDelete string
}

func (g *registerOps) Next(time.Duration, int) (history.Op, generator.State) {
	op := history.Op{Key: g.key(g.pick())}
	old, known := g.lastSeen[op.Key]
	switch {
	case g.rng.Float64() < g.readShare:
		op.F = "read"
	case known && g.rng.IntN(2) == 0:
		op.F = "cas"
		op.Value = fmt.Appendf(nil, "[%d,%d]", old, g.newValue(op.Key))
	case g.deletes && g.rng.IntN(3) == 0:
		op.F = "delete"
		op.Key = cmp.Or(g.toDelete, op.Key)
		g.toDelete = ""
	case g.rewrites && known && g.rng.IntN(2) == 0:
		op.F = "write"
		op.Value = strconv.AppendInt(nil, old, 10)
	default:
		op = g.write(op.Key)
	}
	return op, generator.Ready
}

// write returns a write of a new value, either to key or to a new write-once key; see
// [writeOnceKeys]. Write-once keys get short values, since the store has to keep them all. There
// are no write-once keys if the load asks for a single key, since the store may have only that key.
// There are none with g.rewrites either, which is about keys that are written again.
func (g *registerOps) write(key string) history.Op {
	i, once := 0, false
	if g.n > 1 && !g.rewrites {
		i, once = g.writeOnce.next()
	}
	if !once {
		return history.Op{F: "write", Key: key, Value: strconv.AppendInt(nil, g.newValue(key), 10)}
	}
	key = g.key(g.n + i)
	if i%2 == 0 {
		g.toDelete = key
	}
	return history.Op{F: "write", Key: key, Value: g.nextValue()}
}

// casAfter returns a compare-and-set from the value of a write.
func (g *registerOps) casAfter(write history.Op) history.Op {
	return history.Op{F: "cas", Key: write.Key,
		Value: fmt.Appendf(nil, "[%s,%d]", write.Value, g.newValue(write.Key))}
}

// newValue returns an unused value for a key.
func (g *registerOps) newValue(key string) int64 {
	value := encodeSize(g.nextNumber(), g.nextSize())
	if g.eagerCAS {
		g.lastSeen[key] = value
	}
	return value
}

func (g *registerOps) Update(done history.Op) {
	if wasSkipped(done) {
		count := g.writeOnce.count
		isNewestWriteOnce := count > 0 && done.Key == g.name(g.n+count-1)
		if done.F == "write" && isNewestWriteOnce {
			g.writeOnce.count-- // reuse the key, since each key costs final reads
			g.toDelete = ""
		}
		return
	}
	if done.F == "delete" {
		delete(g.lastSeen, done.Key)
	}
	if done.Type != history.Ok || done.F == "cas" {
		return
	}
	if v, err := strconv.ParseInt(string(done.Value), 10, 64); err == nil {
		g.lastSeen[done.Key] = v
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
		versioned, ok := asCapability[sut.VersionedWriter](kv, sut.AbleVersions)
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
	response := payload.CASResponse{Swapped: res.Swapped}
	if !res.Swapped && res.Found != nil {
		response.Found = new(registerValue(*res.Found))
		op.Version = res.Found.Version
	}
	return Complete(op, false, response, nil)
}

// swapVersioned does a compare-and-set, and returns the new version if the store supports it.
func swapVersioned(
	ctx context.Context, kv sut.KV, key, old, new string,
) (res sut.CASResult, version uint64, err error) {
	if versioned, ok := asCapability[sut.VersionedWriter](kv, sut.AbleVersions); ok {
		return versioned.CASVersioned(ctx, key, old, new)
	}
	res, err = kv.CAS(ctx, key, old, new)
	return res, 0, err
}

// registerValue returns what the store holds, as JSON. A text that is not JSON, or has the wrong
// padding, becomes a JSON string. No client wrote that string, so the checker reports it.
func registerValue(v sut.Value) json.RawMessage {
	if !v.Present {
		return json.RawMessage("null")
	}
	if text := strings.TrimRight(v.Data, " "); json.Valid([]byte(text)) && padded(text) == v.Data {
		return json.RawMessage(text)
	}
	return payload.JSON(describeAltered(v.Data))
}
