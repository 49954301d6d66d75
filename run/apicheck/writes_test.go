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
