package apicheck

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// recorder builds a history with one event per second.
type recorder struct{ history.History }

func (r *recorder) add(op history.Op) {
	op.Index, op.Time = int64(r.Ops.Len()), time.Duration(r.Ops.Len())*time.Second
	r.Ops.Append(op)
}

func (r *recorder) observe(node, f, value string) {
	r.add(history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
		Value: []byte(value)})
}

func (r *recorder) send(node, f, name string, outcome history.Type) {
	op := api.Request{Name: name}.Op(f)
	op.Node, op.Type = node, history.Invoke
	r.add(op)
	op.Type = outcome
	r.add(op)
}

func TestOnlyARunningFollowerRefusesWrites(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var r recorder
		r.observe("n1", "status", `{"role": "leader"}`)
		isRunning, refusals := true, 0
		for range 12 {
			switch rng.IntN(8) {
			case 0, 1:
				r.observe("n2", "exit", `{"code": 2}`)
				isRunning = false
			case 2:
				r.observe("n2", "status", `{"role": "follower"}`)
				isRunning = true
			case 3:
				r.send("n2", api.Read, "list", history.Ok)
				isRunning = true
			default:
				r.send("n2", api.Write, "add", history.Fail)
				r.send("n1", api.Write, "add", history.Ok)
				if isRunning {
					refusals++
				}
			}
		}
		writes, _ := readRequests(&check.Input{History: &r.History})
		found := refusedByFollowers("add", writes)
		if want := refusals >= minRefusals; (len(found) > 0) != want {
			t.Errorf("seed %d: the running follower refused %d writes; got %+v", seed, refusals, found)
		}
	}
}

func TestARequestOverItsQuotaHasNotStoppedWorking(t *testing.T) {
	for text, isFinding := range map[string]bool{`status 429: ""`: false, `status 503: ""`: true} {
		at := &checkpoint{Checkpoint: api.Checkpoint{Began: 15}, ended: 15}
		at.rows = []*row{{at: at, isLasting: true,
			Reading:     &api.Reading{Replies: []api.Reply{{Nodes: []string{"n1"}, Error: text}}},
			Comparisons: api.Comparisons{Errors: api.Comparison{Fields: []string{api.ErrorField}}}}}
		tab, err := newTable(&check.Input{History: &history.History{}})
		if err != nil {
			t.Fatal(err)
		}
		tab.checkpoints = []*checkpoint{at}
		for i := range 30 {
			w := request{atLeader: true, undisturbed: true}
			w.Name, w.end = []string{"add", "other"}[i%2], history.Op{Type: history.Ok}
			w.begin.Time, w.end.Time = time.Duration(i), time.Duration(i)
			if w.Name == "add" && i >= 10 {
				w.end.Type, w.end.Error = history.Info, text
			}
			tab.writes = append(tab.writes, w)
		}
		var read, write check.Result
		tab.addStoppedReads(&read)
		tab.addStoppedWrite(&write, "add")
		for _, got := range []check.Result{read, write} {
			if (len(got.Findings) > 0) != isFinding || (got.Reason == "") != isFinding {
				t.Errorf("%s: got %+v", text, got)
			}
		}
	}
}
