package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

const (
	// watchedKeys is how many keys are written and watched.
	watchedKeys = 10
	// watchTime is how long most watchers listen.
	watchTime = time.Second
)

// impossibleVersion is a version that no other version follows. A buggy client may watch from it.
// The events that such a client receives are not checked, but other clients must not be affected.
const impossibleVersion = math.MaxUint64 - 1

// Watch writes and deletes keys and watches all of them. Every watcher must receive every change
// after the version it asked for, exactly once and in version order.
//
// A write takes an integer that no other write takes, and returns {"version":n}; so does a delete,
// without a version if the key was absent. A watch takes and returns {"after":n}, with "long" if it
// lasts as long as an operation may. The response also has "events", [[key,value,version],…], where
// null is a deleted key, and "broken" if the watch ended with an error. If the system has compacted
// changes that the watch asked for, the watch continues after them, and "compacted" is the last
// compacted version. A watch with "ahead" waits for a future version, and lasts twice as long.
//
// A read returns [key,value,version]. If the system keeps old versions, some reads take {"at":n}:
// they must find what the key held at that version, and return "compacted" if it is gone.
type Watch struct {
	oldReads bool // the system can read a key at an old version
	// inMixed is set if the workload is a part of [Mixed]. Watches are then more frequent, since the
	// part gets only a share of the operations. They are also never long, since the end of a run waits
	// for them.
	inMixed bool
}

// For implements [Fitted].
func (w Watch) For(s sut.System) Workload {
	w.oldReads = hasOldReads(s)
	return w
}

func hasOldReads(s sut.System) bool { return slices.Contains(sut.Abilities(s), sut.AbleOldRead) }

// prefix returns the beginning of each watched key.
func (w Watch) prefix() string {
	if w.inMixed {
		return "v"
	}
	return "w"
}

// Name implements [Workload].
func (Watch) Name() string { return "watch" }

// Doc implements [Workload].
func (Watch) Doc() string {
	return "watchers receive every change exactly once, in order"
}

// Model implements [Workload].
func (Watch) Model() string { return "watch" }

// Traits returns the [Traits] of the workload.
func (Watch) Traits() Traits { return Traits{} }

// Functions implements [Workload].
func (Watch) Functions() []string { return []string{"write", "delete", "watch"} }

// Needs implements [Workload].
func (Watch) Needs() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleVersions, sut.AbleWatch, sut.AbleVersionedDelete}
}

// Checkers implements [Workload].
func (Watch) Checkers() []check.Checker { return []check.Checker{watchChecker} }

// Operations implements [Workload].
func (w Watch) Operations(rng *rand.Rand, load Load) Operations {
	g := &watchOps{workingSet: load.workingSet(rng, w.prefix(), watchedKeys, 0.2),
		watchEvery: 40, allowLong: true}
	if w.inMixed {
		g.watchEvery, g.allowLong = 2, false
	}
	if !w.oldReads {
		g.readShare = 0
	}
	return beginWith(g, g.withNumber("write"), onSameKey("delete"))
}

// Deeds implements [Workload]. A watch has no effects: it reports a series of changes, not one
// state of the store.
func (Watch) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	if begin.F == "write" {
		return writeEffect(begin.Key, string(begin.Value), check.Wrote, outcome), true
	}
	if begin.F != "read" || outcome != history.Ok || begin.Value != nil {
		return nil, begin.F == "read" || begin.F == "delete"
	}
	var e event
	if json.Unmarshal(end.Value, &e) != nil {
		return nil, false
	}
	return readEffect(begin.Key, storedText(e.value)), true
}

// watchOps generates the operations of [Watch].
type watchOps struct {
	workingSet
	version    uint64 // the newest version that a write returned
	watchEvery int    // one operation in watchEvery is a watch
	allowLong  bool   // some watches are long
}

// watchPayload is the argument and the response of a watch. [Watch] describes the fields.
type watchPayload struct {
	After  uint64  `json:"after"`
	Long   bool    `json:"long,omitempty"`
	Ahead  bool    `json:"ahead,omitempty"`
	Events []event `json:"events,omitempty"`
	Broken string  `json:"broken,omitempty"`

	Compacted uint64 `json:"compacted,omitempty"`
}

// oldRead is the argument of a read at an old version.
type oldRead struct {
	At uint64 `json:"at"`
}

// compacted is the response to a read at a version that is gone.
const compacted = "compacted"

// event is a change of a key. In JSON it is a three-element list.
type event struct {
	key     string
	value   json.RawMessage
	version uint64
}

// MarshalJSON implements [json.Marshaler].
func (e event) MarshalJSON() ([]byte, error) {
	return json.Marshal([3]any{e.key, e.value, e.version})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (e *event) UnmarshalJSON(raw []byte) error {
	var parts []json.RawMessage
	err := json.Unmarshal(raw, &parts)
	if err == nil && len(parts) != 3 {
		err = fmt.Errorf("want [key,value,version]")
	}
	if err == nil {
		err = json.Unmarshal(parts[0], &e.key)
	}
	if err == nil {
		err = json.Unmarshal(parts[2], &e.version)
	}
	if err != nil {
		return fmt.Errorf("event %.60s: %w", raw, err)
	}
	e.value = parts[1]
	return nil
}

// Next implements [generator.Generator]. Half of the watches start at an earlier version, so that
// they receive old changes as well as new changes. The others start at a version that does not
// exist yet, or never will. Long watches outlast a fault.
func (g *watchOps) Next(time.Duration, int) (history.Op, generator.State) {
	if g.rng.IntN(g.watchEvery) == 0 {
		w := watchPayload{Long: g.allowLong && g.rng.IntN(3) == 0}
		switch g.rng.IntN(8) {
		case 0:
			w.After = impossibleVersion
		case 1, 2, 3:
			w.After, w.Ahead = g.version+uint64(g.rng.IntN(1000)), true
		default:
			w.After = g.version - min(uint64(g.rng.IntN(100)), g.version)
		}
		return history.Op{F: "watch", Value: payload.JSON(w)}, generator.Ready
	}
	key := g.key(g.pick())
	if g.version > 0 && g.rng.Float64() < g.readShare {
		// Ages are log-uniform: 1 to 10 changes is as likely as 10 to 100, and so on.
		age := uint64(math.Pow(float64(g.version), g.rng.Float64())) - 1
		return history.Op{F: "read", Key: key, Value: payload.JSON(oldRead{g.version - age})},
			generator.Ready
	}
	if g.rng.IntN(4) == 0 {
		return history.Op{F: "delete", Key: key}, generator.Ready
	}
	return history.Op{F: "write", Key: key, Value: g.nextValue()}, generator.Ready
}

// Update implements [generator.Generator].
func (g *watchOps) Update(done history.Op) {
	var response struct{ Version uint64 }
	if !done.OnlyReads() && done.Type == history.Ok &&
		json.Unmarshal(done.Value, &response) == nil {
		g.version = max(g.version, response.Version)
	}
}

// Final implements [Operations]: every node is asked for all changes since the beginning, and for
// the value of each key. A second watch asks for the last change, because the first watch may time
// out before it gets that far.
func (g *watchOps) Final() []history.Op {
	last := watchPayload{After: max(g.version, 1) - 1}
	return append([]history.Op{{F: "watch", Value: payload.JSON(watchPayload{})},
		{F: "watch", Key: g.prefix, Value: payload.JSON(last)}}, g.workingSet.Final()...)
}

// Do implements [Workload].
func (w Watch) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	switch op.F {
	case "read":
		v, err := readAt(ctx, conn, op)
		if _, gone := errors.AsType[sut.CompactedError](err); gone {
			return Complete(op, true, compacted, nil)
		}
		return Complete(op, true, event{op.Key, registerValue(v), v.Version}, err)
	case "write":
		v, err := conn.(sut.VersionedWriter).PutVersioned(ctx, op.Key, string(op.Value))
		return Complete(op, false, map[string]uint64{"version": v}, err)
	case "delete":
		v, err := conn.(sut.VersionedDeleter).DeleteVersioned(ctx, op.Key)
		return Complete(op, false, map[string]uint64{"version": v}, err)
	case "watch":
		return runWatch(ctx, conn.(sut.Watcher), w.prefix(), op)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// runWatch carries out a watch of the keys with a prefix.
func runWatch(ctx context.Context, watcher sut.Watcher, prefix string, op history.Op) history.Op {
	var w watchPayload
	if err := json.Unmarshal(op.Value, &w); err != nil {
		return Complete(op, true, nil, sut.Failed(err))
	}
	ready, err := w.listen(ctx, watcher, prefix)
	if err == nil && !ready {
		err = fmt.Errorf("the watch was not confirmed in time")
	}
	if err != nil && ready {
		w.Broken, err = err.Error(), nil // keep the events received before the error
	}
	return Complete(op, true, w, err)
}

// readAt reads a key at the version that op names, or else at the newest version.
func readAt(ctx context.Context, conn sut.Conn, op history.Op) (sut.Value, error) {
	if op.Value == nil {
		return conn.(sut.KV).Get(ctx, op.Key)
	}
	var r oldRead
	if err := json.Unmarshal(op.Value, &r); err != nil {
		return sut.Value{}, err
	}
	return conn.(sut.OldReader).GetAt(ctx, op.Key, r.At)
}

// listen collects events for a while. ready reports whether the system confirmed the watch.
// If the requested version was compacted, listen watches again from the compacted version.
func (w *watchPayload) listen(
	ctx context.Context, watcher sut.Watcher, prefix string,
) (ready bool, err error) {
	limit := watchTime
	if end, ok := ctx.Deadline(); ok && w.Long {
		limit = time.Until(end) * 9 / 10
	} else if w.Ahead {
		limit *= 2
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err = watcher.Watch(ctx, prefix, w.After, func() { ready = true }, func(e sut.Event) {
			w.Events = append(w.Events, event{e.Key, registerValue(e.Value), e.Version})
		})
		compaction, ok := errors.AsType[sut.CompactedError](err)
		if !ok || len(w.Events) > 0 || compaction.Version <= w.After {
			return ready, err
		}
		w.After, w.Compacted = compaction.Version, compaction.Version
	}
}
