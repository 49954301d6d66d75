package workloads

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// objects is the client of a store that has queues, sets, counters and transactions, but no
// key-value operations.
type objects struct {
	lists  map[string][]json.RawMessage
	values map[string]json.RawMessage
	counts map[string]int64
	// loses makes it drop some acknowledged writes.
	loses bool
}

func (*objects) Close() error { return nil }

func (o *objects) Do(
	_ context.Context, workload, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	object := workload + key
	switch f {
	case "enqueue", "add":
		if workload == "counter" {
			if !o.loses {
				o.counts[key]++
			}
			return payload.JSON(o.counts[key]), nil
		}
		if !o.loses || !bytes.HasSuffix(value, []byte("7")) {
			o.lists[object] = append(o.lists[object], value)
		}
		return nil, nil
	case "dequeue":
		if len(o.lists[object]) == 0 {
			return json.RawMessage("null"), nil
		}
		first := o.lists[object][0]
		o.lists[object] = o.lists[object][1:]
		return first, nil
	case "read":
		if workload == "counter" {
			return payload.JSON(o.counts[key]), nil
		}
		return payload.JSON(o.lists[object]), nil
	case "txn":
		return o.txn(value)
	}
	return nil, sut.Failed(errors.New("unknown function " + f))
}

func (o *objects) txn(raw json.RawMessage) (json.RawMessage, error) {
	var steps []payload.Step
	if err := json.Unmarshal(raw, &steps); err != nil {
		return nil, sut.Failed(err)
	}
	for i, s := range steps {
		switch {
		case s.F == "append":
			if !o.loses || !bytes.HasSuffix(s.Value, []byte("7")) {
				o.lists[s.Key] = append(o.lists[s.Key], s.Value)
			}
		case s.F == "w":
			o.values[s.Key] = s.Value
		case isList(s.Key):
			steps[i].Value = payload.JSON(o.lists[s.Key])
		default:
			steps[i].Value = o.values[s.Key]
		}
	}
	return payload.JSON(steps), nil
}

// TestClientsRunWholeWorkloads runs workloads on a client without key-value operations and checks
// the history, once with a correct client and once with one that loses writes.
func TestClientsRunWholeWorkloads(t *testing.T) {
	for _, name := range []string{"append", "counter", "queue", "set"} {
		system := systemWith{can: []sut.Ability{sut.AbleAll(name)}}
		if got := fitting(system); !slices.Equal(got, slices.Compact(slices.Sorted(
			slices.Values([]string{name, "mixed"})))) {
			t.Errorf("a system with %s alone fits %v", name, got)
		}
		for _, loses := range []bool{false, true} {
			w := Mixed{}.For(system)
			if w.Name() != name {
				t.Fatalf("mixed for a system with %s alone is %s", name, w.Name())
			}
			client := &objects{map[string][]json.RawMessage{}, map[string]json.RawMessage{},
				map[string]int64{}, loses}
			h := runSequentially(t, w, client)
			want := check.Valid
			if loses {
				want = check.Invalid
			}
			all, err := Named(w.Name()) // a saved history names the workload alone
			if err != nil {
				t.Fatal(err)
			}
			res := all.Checkers()[0].Check(t.Context(), &check.Input{History: h})
			if res.Validity != want {
				t.Errorf("%s that forgets: %v: got %v (%s), want %v: %v", name, loses, res.Validity,
					res.Reason, want, res.Findings)
			}
		}
	}
}

// runSequentially returns the history of 500 sequential operations followed by the final reads.
func runSequentially(t *testing.T, w Workload, conn sut.Conn) *history.History {
	t.Helper()
	h := &history.History{Complete: true}
	add := func(op history.Op, how history.Type) {
		op.Type, op.Node = how, "n1"
		op.Index, op.Time = int64(h.Ops.Len()), time.Duration(h.Ops.Len()+1)
		h.Ops.Append(op)
	}
	do := func(op history.Op) history.Op {
		add(op, history.Invoke)
		done := w.Do(t.Context(), conn, op)
		add(done, done.Type)
		return done
	}
	ops := w.Operations(rand.New(rand.NewPCG(1, 1)), Load{})
	for range 500 {
		op, _ := ops.Next(0, 0)
		ops.Update(do(op))
	}
	last := generator.EachUntilOk(ops.Final(), time.Minute, time.Second)
	op, state := last.Next(0, 0)
	for ; state == generator.Ready; op, state = last.Next(0, 0) {
		last.Update(do(op))
	}
	if state != generator.Done {
		t.Errorf("%s: the operations at the end do not succeed", w.Name())
	}
	return h
}

func TestAnswersOfClientsAreChecked(t *testing.T) {
	for answer, how := range map[string]history.Type{
		`[1,2]`: history.Ok, `7`: history.Fail, ``: history.Fail,
	} {
		done := Set{}.Do(t.Context(), constant(answer), history.Op{F: "read", Key: "s0"})
		if done.Type != how {
			t.Errorf("a read that is answered %q: %v (%s), want %v", answer, done.Type, done.Error, how)
		}
	}
	done := Counter{}.Do(t.Context(), constant(`"x"`), history.Op{F: "add", Key: "c0"})
	if done.Type != history.Info || !done.IsUnreadable() {
		t.Errorf("an increment that is answered with a text: %v (%s)", done.Type, done.Error)
	}
}

// constant is a client that gives the same response to everything.
type constant string

func (constant) Close() error { return nil }

func (c constant) Do(
	context.Context, string, string, string, json.RawMessage,
) (json.RawMessage, error) {
	if c == "" {
		return nil, nil
	}
	return json.RawMessage(c), nil
}
