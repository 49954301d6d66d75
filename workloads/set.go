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
	"github.com/raftcheck/raftcheck/workloads/models"
)

const (
	// setsAtOnce is how many sets grow at the same time.
	setsAtOnce = 4
	// setSize is how many elements a set gets before a new set replaces it, so that reads stay small
	// however long the run is.
	setSize = 250
)

// Set adds elements that are never removed, each under its own key. An overwritten register can
// hide a lost write; an element that is gone stays gone, and every node is asked for it at the end
// of the run.
//
// An add takes an integer that no other add of the run takes; a read returns the elements, in the
// order in which the store lists them. If the system supports it, every second element is written
// with a condition on the whole set; see [sut.Guarder].
type Set struct{}

// Name implements [Workload].
func (Set) Name() string { return "set" }

// Doc implements [Workload].
func (Set) Doc() string {
	return "unique elements, one per key; every node keeps each acknowledged element"
}

// Model implements [Workload]. The model is not "set", because a read of many keys need not be a
// snapshot.
func (Set) Model() string { return "grow-only-keys" }

// Functions implements [Workload].
func (Set) Functions() []string { return []string{"add", "read"} }

// Needs implements [Workload].
func (Set) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleRange} }

// Checkers implements [Workload].
func (Set) Checkers() []check.Checker { return []check.Checker{models.Sets("")} }

// Operations implements [Workload].
func (Set) Operations(rng *rand.Rand, load Load) Operations {
	g := newSetOps(rng, load)
	return beginWith(g, g.firstAdd)
}

func newSetOps(rng *rand.Rand, load Load) *setOps {
	w := load.workingSet(rng, "s", setsAtOnce, 0.25)
	return &setOps{workingSet: w, growingObjects: newGrowingObjects(w.n, setSize),
		nextSize: load.sizeSampler(rng)}
}

// setOps generates operations on the sets that are growing.
type setOps struct {
	workingSet
	growingObjects // the sets
	nextSize       func() int
}

// Deeds implements [Workload].
func (Set) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	prefix := begin.Key + "/"
	switch {
	case begin.F == "add":
		text := padded(string(begin.Value))
		return writeEffect(prefix+string(begin.Value), text, check.Wrote, outcome), true
	case begin.F != "read":
		return nil, false
	case outcome != history.Ok:
		return nil, true
	}
	var elements []json.RawMessage
	if json.Unmarshal(end.Value, &elements) != nil {
		return nil, false
	}
	effect := check.Effect{All: prefix}
	for _, e := range elements {
		effect.Saw = append(effect.Saw, check.Text{Key: prefix + string(e), Text: storedText(e)})
	}
	return []check.Effect{effect}, true
}

func (g *setOps) Next(time.Duration, int) (history.Op, generator.State) {
	i := g.pick()
	if g.rng.Float64() < g.readShare {
		return history.Op{F: "read", Key: g.key(g.current[i])}, generator.Ready
	}
	return g.add(i), generator.Ready
}

// add returns an add to the i-th growing set.
func (g *setOps) add(i int) history.Op {
	return history.Op{F: "add", Key: g.key(g.grow(i)),
		Value: strconv.AppendInt(nil, encodeSize(scatter(g.nextNumber()), g.nextSize()), 10)}
}

// firstAdd is the [requiredOp] that adds to a random set.
func (g *setOps) firstAdd(history.Op) history.Op { return g.add(g.pick()) }

// scatter returns n with a digit in front. Stores list keys in text order, so consecutive elements
// end up in different places of a list.
func scatter(n int64) int64 {
	front := int64(10)
	for front <= n {
		front *= 10
	}
	return (n%9+1)*front + n
}

// Do implements [Workload].
func (Set) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if client, ok := doerOf(conn, "set"); ok {
		if op.F == "add" {
			return runOnClient(ctx, client, "set", op, nil)
		}
		return runOnClient(ctx, client, "set", op, &[]json.RawMessage{})
	}
	prefix := op.Key + "/"
	switch op.F {
	case "read":
		items, err := conn.(sut.Ranger).Range(ctx, prefix)
		return Complete(op, true, setElements(prefix, items), err)
	case "add":
		key, value := prefix+string(op.Value), padded(string(op.Value))
		guarder, ok := asCapability[sut.Guarder](conn, sut.AbleGuard)
		if n, err := strconv.Atoi(string(op.Value)); !ok || err != nil || n%2 == 0 {
			return Complete(op, false, nil, conn.(sut.KV).Put(ctx, key, value))
		}
		applied, err := guarder.PutGuarded(ctx, prefix, key, value)
		if err == nil && !applied {
			err = sut.Failed(fmt.Errorf("the guard does not hold"))
		}
		return Complete(op, false, nil, err)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// setElements returns the elements found, as JSON. An element whose stored value is wrong becomes a
// string, which no client added, so that the checker reports it.
func setElements(prefix string, items []sut.Item) []json.RawMessage {
	all := make([]json.RawMessage, 0, len(items))
	for _, it := range items {
		name := strings.TrimPrefix(it.Key, prefix)
		if _, err := strconv.ParseInt(name, 10, 64); err != nil || it.Data != padded(name) {
			name = jsonText(fmt.Sprintf("%.40s=%.60s", name, describeAltered(it.Data)))
		}
		all = append(all, json.RawMessage(name))
	}
	return all
}
