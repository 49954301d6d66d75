package apicheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// notes is a store that counts its writes. Its read "sessions" counts those of the last 5 s.
type notes struct{ added []time.Time }

var notesAPI = &api.Description{Writes: []api.Template{{Name: "add"}},
	Reads: []api.Template{{Name: "count"}, {Name: "sessions"}}}

func (s *notes) Send(_ context.Context, op history.Op, _ bool) history.Op {
	r, _ := api.ResultOf(&op)
	n := 0
	for _, at := range s.added {
		if r.Name == "count" || r.Name == "sessions" && time.Since(at) < 5*time.Second {
			n++
		}
	}
	if r.Status, r.Body = 200, fmt.Appendf(nil, `{"n":%d}`, n); r.Name == "add" {
		s.added = append(s.added, time.Now())
	}
	op.Type = history.Ok
	op.Value, _ = json.Marshal(r)
	return op
}

// notesRun makes the history of one client of [notes], in virtual time.
type notesRun struct {
	history.History
	store notes
	began time.Time
	// endShift is added to the time at which a write ends, as another clock may do.
	endShift func() time.Duration
}

func (r *notesRun) add(op history.Op, shift time.Duration) {
	op.Index, op.Time = int64(r.Ops.Len()), time.Since(r.began)+shift
	r.Ops.Append(op)
}

func (r *notesRun) observe(f string, value any) error {
	raw, err := json.Marshal(value)
	r.add(history.Op{Process: history.Observer, Type: history.Info, F: f, Node: "n1", Value: raw}, 0)
	return err
}

// writeAndCompare sends three writes, and makes a checkpoint.
func (r *notesRun) writeAndCompare(t *testing.T, losesWrite bool) {
	t.Helper()
	for range 3 {
		op := api.Request{Name: "add"}.Op(api.Write)
		op.Node, op.Type = "n1", history.Invoke
		r.add(op, 0)
		time.Sleep(time.Millisecond)
		r.add(r.store.Send(t.Context(), op, false), r.endShift())
	}
	if losesWrite {
		r.store.added = r.store.added[1:]
	}
	at := api.Checkpoint{Began: time.Since(r.began), Leader: "n1", Settle: 6 * time.Second}
	time.Sleep(at.Settle)
	var err error
	for _, read := range notesAPI.Reads {
		request := api.Request{Name: read.Name}
		result, _ := api.ResultOf(new(r.store.Send(t.Context(), request.CheckpointOp(), false)))
		err = errors.Join(err, r.observe(api.ReadingObservation, api.Reading{Request: request,
			Unchanged: 1, Replies: []api.Reply{{Nodes: []string{"n1"}, Response: result.Response}}}))
	}
	if err := errors.Join(err, r.observe(api.CheckpointObservation, at)); err != nil {
		t.Fatal(err)
	}
}

// checkNotes returns the result for a run with two checkpoints. Its reference runs fail from the
// step with the index failsAt on, unless that is negative.
func checkNotes(t *testing.T, rng *rand.Rand, losesWrite bool, failsAt int) (res check.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &notesRun{began: time.Now(),
			endShift: func() time.Duration { return time.Duration(rng.IntN(50)) * time.Microsecond }}
		_ = r.observe("status", map[string]string{"role": "leader"}) // a map of texts is JSON
		r.writeAndCompare(t, false)
		r.writeAndCompare(t, losesWrite)
		script, err := Script(&r.History)
		a := reference.NewAnalysis(script)
		for plan, ok := a.Next(); ok && err == nil; plan, ok = a.Next() {
			if failsAt >= 0 {
				plan.Steps = min(plan.Steps, failsAt)
			}
			run := reference.Execute(t.Context(), script, plan, notesAPI, &notes{})
			run.HasFailed = plan.Steps == failsAt
			a.Add(run)
			err = run.Record(r.observe)
		}
		if err != nil {
			t.Fatal(err)
		}
		res = SameAsReference{}.Check(t.Context(), &check.Input{History: &r.History})
	})
	return res
}

func TestNeitherExpiryNorASecondClockHidesALostWrite(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 0))
		res := checkNotes(t, rng, false, -1)
		if res.Validity != check.Valid || !strings.Contains(res.Summary, "not compared: n (sessions)") {
			t.Errorf("seed %d, a correct store: got %v, %q, %q", seed, res.Validity, res.Reason, res.Summary)
		}
		res = checkNotes(t, rng, true, -1)
		if len(res.Findings) != 1 || res.Findings[0].Request != "count" {
			t.Errorf("seed %d: got %v, %q, want a finding in count", seed, res.Findings, res.Summary)
		}
	}
}

func TestAReferenceRunThatEndsEarlySaysWhatItLacks(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	const writesBeforeReads, firstHalf = 3, 5
	if res := checkNotes(t, rng, true, writesBeforeReads); res.Validity != check.Unknown {
		t.Errorf("without any read: got %v, %q, want unknown", res.Validity, res.Summary)
	}
	res := checkNotes(t, rng, true, firstHalf)
	var checked api.Checked
	if err := json.Unmarshal(res.Details, &checked); err != nil {
		t.Fatal(err)
	}
	if got := checked[class.UnlikeReference]["count"].Gap; got != reference.RunFailed {
		t.Errorf("without the last reads: got the gap %q, want %q", got, reference.RunFailed)
	}
}
