package check

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// runWith builds a run of 30 s in which clients write to three nodes, and one fault is in force
// from 10 to 20 s. n1 is the leader. took returns the latency of a write at a given time, and every
// returns the interval between writes.
func runWith(
	fault string, nodes []string, took, every func(at time.Duration) time.Duration,
) *Input {
	var ops []history.Op
	raw := func(v any) json.RawMessage {
		b, err := json.Marshal(v)
		if err != nil {
			panic(err)
		}
		return b
	}
	ops = append(ops, history.Op{Process: history.Observer, Type: history.Info, F: "status",
		Node: "n1", Value: raw(map[string]any{"role": "leader", "term": 2})})
	for i, action := range []string{"inject", "heal"} {
		for j, end := range []history.Type{history.Invoke, history.Info} {
			v := map[string]any{"step": 1, "action": action, "nodes": nodes}
			if j == 1 {
				v["outcome"] = []string{"installed", "healed"}[i]
			}
			ops = append(ops, history.Upgrade(history.Op{Process: history.Nemesis, Type: end,
				F: fault, Value: raw(v), Time: time.Duration(10*(i+1)) * time.Second}))
		}
	}
	ops = append(ops, history.Op{Process: history.Observer, Type: history.Info, F: "phase",
		Value: raw("heal"), Time: 25 * time.Second})
	for n := range 3 {
		node := fmt.Sprint("n", n+1)
		for at := time.Duration(n+1) * time.Millisecond; at < 30*time.Second; at += every(at) {
			op := history.Op{Process: history.Process(n), Type: history.Invoke, F: "write", Key: "k",
				Value: raw(1), Node: node, Time: at}
			done := op
			done.Type, done.Time = history.Ok, at+took(at)
			ops = append(ops, op, done)
		}
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return int(a.Time - b.Time) })
	for i := range ops {
		ops[i].Index = int64(i)
	}
	return &Input{History: &history.History{Complete: true, Ops: history.List(ops...),
		Header: history.Header{Nodes: []string{"n1", "n2", "n3"}}}}
}

// during returns a function that yields fault while the fault is in force, and quiet otherwise.
func during(fault, quiet time.Duration) func(time.Duration) time.Duration {
	return func(at time.Duration) time.Duration {
		if at >= 10*time.Second && at < 20*time.Second {
			return fault
		}
		return quiet
	}
}

func TestSlowMinorityCost(t *testing.T) {
	const ms = time.Millisecond
	steady := during(50*ms, 50*ms)
	for _, c := range []struct {
		why, fault  string
		nodes       []string
		took, every func(time.Duration) time.Duration
		says        string
	}{
		{"no cost", "pause", []string{"n3"}, during(2*ms, 2*ms), steady, "kept 100 % of their"},
		{"all wait for it", "pause", []string{"n3"}, during(30*ms, 2*ms), steady,
			"a p99 of 30.0 ms instead of 2.0 ms"},
		{"half the rate", "kill", []string{"n2"}, during(2*ms, 2*ms), during(100*ms, 50*ms),
			"kept 50 % of their"},
		{"low load after the heal is ignored", "kill", []string{"n2"}, during(2*ms, 2*ms),
			func(at time.Duration) time.Duration {
				if at > 25*time.Second {
					return time.Second
				}
				return during(100*ms, 50*ms)(at)
			}, "kept 50 % of their"},
		{"the others take over the load", "kill", []string{"n2"}, during(2*ms, 2*ms),
			during(40*ms, 50*ms), "kept 100 % of their"},
		{"the leader does not count", "pause", []string{"n1"}, during(2*ms, 2*ms), steady, ""},
		{"two of three do not count", "pause", []string{"n2", "n3"}, during(2*ms, 2*ms), steady, ""},
	} {
		wantMeasurement(t, c.why, runWith(c.fault, c.nodes, c.took, c.every), SlowMinority, c.says)
	}
}

func TestRoundTripsOfAWrite(t *testing.T) {
	const ms = time.Millisecond
	all := []string{"n1", "n2", "n3"}
	steady := during(100*ms, 100*ms)
	plan := `{"steps":[{"step":1,"fault":"network-slow","params":{"delay":"20ms","jitter":"0s"}}]}`
	for _, c := range []struct {
		why, plan string
		slow      time.Duration
		says      string
	}{
		{"one", plan, 42 * ms, "1.00 round trips"},
		{"two", plan, 82 * ms, "2.00 round trips"},
		{"the delay is random", `{"steps":[{"step":1,"fault":"network-slow"}]}`, 42 * ms, ""},
	} {
		in := runWith("network-slow", all, during(c.slow, 2*ms), steady)
		in.Dir = fstest.MapFS{"schedule.json": {Data: []byte(c.plan)}}
		wantMeasurement(t, c.why, in, RoundTrips, c.says)
		in.Promises.Sharded = true
		wantMeasurement(t, c.why+", sharded", in, RoundTrips, "")
	}
}

// wantMeasurement requires a single measurement whose summary contains says, or none if says is "".
func wantMeasurement(t *testing.T, why string, in *Input, name, says string) {
	t.Helper()
	all := Measure(in)
	matches := len(all) == 1 && all[0].Name == name && strings.Contains(all[0].Summary, says)
	if says == "" && len(all) > 0 || says != "" && !matches {
		t.Errorf("%s: got %s, want %s to say %q", why, all, name, says)
	}
}
