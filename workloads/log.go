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
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/logcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

const (
	// logsAtOnce is how many logs grow at the same time.
	logsAtOnce = 4
	// logSize is how many messages a log gets before a new log replaces it, so that one operation can
	// read a whole log, even from a store that returns one message per request.
	logSize = 100
)

// logWorkload tests the append-only logs of a message broker; see [logcheck] for its operations.
// The clients of the system carry them out as a [sut.Doer]: "append" takes a message and may return
// its offset, and "read" takes an offset and returns any number of the messages from there on.
type logWorkload struct{}

// Name implements [Workload].
func (logWorkload) Name() string { return "log" }

// Doc implements [Workload].
func (logWorkload) Doc() string {
	return "append messages to logs, and read from offsets: all readers see the same messages"
}

// Model implements [Workload].
func (logWorkload) Model() string { return "log" }

// Functions implements [Workload].
func (logWorkload) Functions() []string { return []string{"append", "read"} }

// Needs implements [Workload].
func (w logWorkload) Needs() []sut.Ability { return []sut.Ability{sut.AbleAll(w.Name())} }

// Traits returns the [Traits] of the workload.
func (logWorkload) Traits() Traits { return Traits{LaggingReads: true} }

// Checkers implements [Workload].
func (logWorkload) Checkers() []check.Checker {
	return []check.Checker{logcheck.Checker, logcheck.Duplicates}
}

// Deeds implements [Workload]. Traces describe keys with values, and not logs.
func (logWorkload) Deeds(*history.Op, *history.Op, history.Type) ([]check.Effect, bool) {
	return nil, false
}

// Operations implements [Workload].
func (logWorkload) Operations(rng *rand.Rand, load Load) Operations {
	w := load.workingSet(rng, "log", logsAtOnce, 0.4)
	g := &logOps{workingSet: w, growingObjects: newGrowingObjects(w.n, logSize),
		offsets: map[string][]int64{}}
	return beginWith(g, func(history.Op) history.Op { return g.append(g.pick()) }, onSameKey("read"))
}

// logOps generates operations on the logs that are growing.
type logOps struct {
	workingSet
	growingObjects
	offsets map[string][]int64 // by log, the increasing offsets that responses have shown
}

// Next implements [generator.Generator].
func (g *logOps) Next(time.Duration, int) (history.Op, generator.State) {
	i := g.pick()
	if g.rng.Float64() >= g.readShare {
		return g.append(i), generator.Ready
	}
	key := g.key(g.current[i])
	argument := payload.LogRead{From: new(g.start(g.offsets[key]))}
	return history.Op{F: "read", Key: key, Value: payload.JSON(argument)}, generator.Ready
}

func (g *logOps) append(i int) history.Op {
	return history.Op{F: "append", Key: g.key(g.grow(i)), Value: g.nextValue()}
}

// start chooses where a read begins: at a message, or just after it as a consumer does. Most reads
// begin near the end of the log, where messages may not be committed yet.
func (g *logOps) start(offsets []int64) int64 {
	const meanDistance = 3 // from the end, in messages
	if len(offsets) == 0 {
		return 0
	}
	i := max(0, len(offsets)-1-int(g.rng.ExpFloat64()*meanDistance))
	if g.rng.IntN(4) == 0 {
		i = g.rng.IntN(len(offsets))
	}
	return offsets[i] + g.rng.Int64N(2)
}

// Update implements [generator.Generator].
func (g *logOps) Update(done history.Op) {
	if done.Type != history.Ok {
		return
	}
	var seen []payload.LogEntry
	var appended payload.LogAppended
	if done.F == "read" {
		seen, _ = payload.ParseLogEntries(done.Value) // Do has encoded them
	} else if json.Unmarshal(done.Value, &appended) == nil && appended.Offset != nil {
		seen = []payload.LogEntry{{Offset: *appended.Offset}}
	}
	for _, e := range seen {
		if known := g.offsets[done.Key]; len(known) == 0 || e.Offset > known[len(known)-1] {
			g.offsets[done.Key] = append(known, e.Offset)
		}
	}
}

// Do implements [Workload].
func (w logWorkload) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	client := conn.(sut.Doer)
	switch op.F {
	case "append":
		raw, err := client.Do(ctx, w.Name(), op.F, op.Key, op.Value)
		if err != nil || raw == nil || string(raw) == "null" {
			return Complete(op, false, nil, err)
		}
		offset, err := payload.ParseOffset(raw)
		return Complete(op, false, payload.LogAppended{Offset: &offset}, sut.Unreadable(err))
	case "read":
		var argument payload.LogRead
		if json.Unmarshal(op.Value, &argument) != nil || argument.From == nil {
			ctx, silent := exchange.WithReadToEnd(ctx)
			entries, err := w.readWhole(ctx, client, op.Key)
			op.SilentEnd = *silent
			return Complete(op, true, entries, err)
		}
		entries, err := w.readPage(ctx, client, op.Key, *argument.From)
		return Complete(op, true, entries, err)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

// readWhole reads a log from offset 0, until a page has no further message.
func (w logWorkload) readWhole(
	ctx context.Context, client sut.Doer, key string,
) ([]payload.LogEntry, error) {
	const maxEntries = 100 * logSize // in case a store makes up messages without end
	all := []payload.LogEntry{}
	for from := int64(0); len(all) < maxEntries; from = all[len(all)-1].Offset + 1 {
		page, err := w.readPage(ctx, client, key, from)
		all = append(all, page...)
		advanced := len(page) > 0 && page[len(page)-1].Offset >= from
		if err != nil || !advanced {
			return all, err
		}
	}
	return nil, sut.Unreadable(fmt.Errorf("%s has more than %d messages, but at most %d were appended",
		key, maxEntries, logSize))
}

// readPage sends one read. Messages are integers, which a store may return as strings.
func (w logWorkload) readPage(
	ctx context.Context, client sut.Doer, key string, from int64,
) ([]payload.LogEntry, error) {
	raw, err := client.Do(ctx, w.Name(), "read", key, strconv.AppendInt(nil, from, 10))
	if err != nil {
		return nil, err
	}
	entries, err := payload.ParseLogEntries(raw)
	for i, e := range entries {
		text := strings.Trim(string(e.Message), `"`)
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(n, 10) == text {
			entries[i].Message = json.RawMessage(text)
		}
	}
	return entries, sut.Unreadable(err)
}
