package check

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

func TestTheStateMayExplainWorseServiceOfOwnRequests(t *testing.T) {
	const healed, end = 4 * time.Second, 30 * time.Second
	type change = func(rng *rand.Rand, op *history.Op, r *api.Result)
	// list returns reads whose response grows by 1 KB per second, for 15 s.
	list := func(latency func(at time.Duration, size int) time.Duration) change {
		return func(_ *rand.Rand, op *history.Op, r *api.Result) {
			if op.F == api.Read {
				r.Size = int(min(op.Time, end/2) / time.Millisecond)
				op.Time += latency(op.Time, r.Size)
			}
		}
	}
	// fail fails requests for the ID 0 before the fault, and those that after selects later.
	fail := func(f, before string, after func(rng *rand.Rand, id int) bool) change {
		return func(rng *rand.Rand, op *history.Op, r *api.Result) {
			id := rng.IntN(10)
			r.Args = map[string]json.RawMessage{"id": encodeDetails(id), "unique": encodeDetails(op.Time)}
			if op.F == f && op.Time < healed && id == 0 {
				op.Type, op.Error = history.Info, before
			} else if op.F == f && op.Time > healed && after(rng, id) {
				op.Type, op.Error = history.Info, `status 500: "oops"`
			}
		}
	}
	mostIDs := func(_ *rand.Rand, id int) bool { return id < 8 }
	for _, c := range []struct {
		name   string
		change change
		want   string // in the finding
	}{
		{"a list takes longer as it grows", list(func(_ time.Duration, size int) time.Duration {
			return time.Duration(size) * 20 * time.Microsecond
		}), ""},
		{"a growing list is slow after the fault", list(func(at time.Duration, _ int) time.Duration {
			return min(at/healed, 1) * 400 * time.Millisecond
		}), "latency of reads"},
		{"writes take longer as the state grows", func(_ *rand.Rand, op *history.Op, _ *api.Result) {
			op.Time += op.Time / 200
		}, ""},
		{"writes are slow after the fault", func(_ *rand.Rand, op *history.Op, _ *api.Result) {
			op.Time += min(op.Time/healed, 1) * 60 * time.Millisecond
		}, "latency of"},
		{"most IDs are gone", fail(api.Write, `status 500: "no such ID"`, mostIDs), ""},
		{"a quota is used up", func(rng *rand.Rand, op *history.Op, _ *api.Result) {
			if op.F == api.Write && op.Time > healed && rng.IntN(10) < 8 {
				op.Type, op.Error = history.Info, `status 429: ""`
			}
		}, ""},
		{"the error is new", fail(api.Write, `status 503: ""`, mostIDs), `"is: refused"`},
		{"writes fail at random", fail(api.Write, `status 500: "oops"`,
			func(rng *rand.Rand, _ int) bool { return rng.IntN(10) < 8 }), "of writes"},
		{"reads without arguments fail", func(rng *rand.Rand, op *history.Op, _ *api.Result) {
			if op.F == api.Read && op.Time > healed && rng.IntN(10) < 8 {
				op.Type, op.Error = history.Fail, `status 500: "oops"`
			}
		}, "of reads"},
	} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.fault("pause", interval{From: healed / 2, To: healed}, history.Effect{Process: "paused"}, "n3")
		g.work(end, func(op *history.Op) {
			r := api.Result{Request: api.Request{Name: op.F}}
			c.change(g.rng, op, &r)
			op.Value = encodeDetails(r)
		})
		g.useOwnRequests()
		got := ""
		for _, f := range (degradation{}).Check(t.Context(), g.input()).Findings {
			got += f.Text
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got the findings %q, want %q", c.name, got, c.want)
		}
	}
}

func TestErrorsThatLookLikeRefusalsProveNoOutage(t *testing.T) {
	for before, want := range map[string]Validity{"status 500: ": Unknown, "status 503: ": Invalid} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.fault("pause", interval{From: 2 * time.Second, To: 3 * time.Second}, history.Effect{}, "n3")
		g.work(40*time.Second, func(op *history.Op) {
			op.Value = json.RawMessage(`{"request":"touch","args":{"id":1}}`)
			if op.F == api.Write && op.Time > 3*time.Second {
				op.Type, op.Error = history.Info, "status 500: "
			} else if op.F == api.Write && g.rng.IntN(5) == 0 {
				op.Type, op.Error = history.Info, before
			}
		})
		g.useOwnRequests()
		if v := Judge(t.Context(), g.input(), []Checker{Availability{}, Recovery{}}); v.Validity != want {
			t.Errorf("after %q: got %v (%s), want %v", before, v.Validity, v.Reason, want)
		}
	}
}

func TestAUsedUpQuotaProvesNoOutageAndHidesNone(t *testing.T) {
	const quota = `status 429: "quota"`
	for _, c := range []struct {
		early, late string // the errors of all writes after 3 s, and after 15 s
		want        Validity
	}{
		{quota, quota, Unknown},
		{`status 8: ""`, `status 8: ""`, Unknown},
		{quota, "poll: " + string(api.TaskUnclear), Unknown},
		{quota, `status 503: "status 429: "`, Invalid},
		{quota, `status 429: "no leader"`, Invalid},
		{quota, `status 200: "no leader"`, Invalid},
	} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.fault("pause", interval{From: 2 * time.Second, To: 3 * time.Second}, history.Effect{}, "n3")
		g.work(50*time.Second, func(op *history.Op) {
			if op.F == api.Write && op.Time > 15*time.Second {
				op.Type, op.Error = history.Info, c.late
			} else if op.F == api.Write && op.Time > 3*time.Second {
				op.Type, op.Error = history.Info, c.early
			}
		})
		g.useOwnRequests()
		v := Judge(t.Context(), g.input(), []Checker{Availability{}, Recovery{}})
		if v.Validity != c.want {
			t.Errorf("%s, then %s: got %v (%s), want %v", c.early, c.late, v.Validity, v.Reason, c.want)
		}
	}
}

// useOwnRequests turns the operations of clients into the store's own requests.
func (g *generated) useOwnRequests() {
	for i := range g.ops {
		if g.ops[i].Process.IsClient() {
			g.ops[i].Key = api.Key
		}
	}
}
