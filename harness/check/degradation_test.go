package check

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestServiceAfterTheHealIsComparedWithNormal(t *testing.T) {
	const healed, end = 4 * time.Second, 30 * time.Second
	type change = func(g *generated, op *history.Op)
	slow := func(_ *generated, op *history.Op) { op.Time += 100 * time.Millisecond }
	failWrites := func(share float64) change {
		return func(g *generated, op *history.Op) {
			if op.F == "write" && g.rng.Float64() < share {
				op.Type, op.Error = history.Fail, "server is busy"
			}
		}
	}
	during := func(from, to time.Duration, do change) change {
		return func(g *generated, op *history.Op) {
			if from <= op.Time && op.Time < to {
				do(g, op)
			}
		}
	}
	for _, c := range []struct {
		name          string
		change        change
		observed      string // of n1, for the whole run
		elections     int    // one per second
		finding, note string
	}{
		{name: "nothing changes"},
		{name: "most writes fail", change: failWrites(0.8), finding: "low success rate"},
		{name: "a busy machine does not explain refusals", change: failWrites(0.8), observed: "starved",
			finding: "low success rate"},
		{name: "appends to hot keys lose conflicts", change: func(_ *generated, op *history.Op) {
			if op.F == "write" {
				op.F = "append"
			}
			if op.F == "append" && op.Key != "k1" {
				op.Type, op.Error = history.Fail, "conflict"
			}
		}},
		{name: "half of the writes fail", change: failWrites(0.5), note: "not always 3 times worse"},
		{name: "everything is slow", change: slow, finding: "high latency"},
		{name: "slow while it catches up", change: during(0, 15*time.Second, slow)},
		{name: "slow for long, then normal", change: during(0, end-5*time.Second, slow), note: "ended"},
		{name: "one key stalls", finding: "high latency", change: func(_ *generated, op *history.Op) {
			if op.Key == "k1" {
				op.Time += time.Second
			}
		}},
		{name: "slow only lately", change: during(15*time.Second, end, slow), note: "long enough"},
		{name: "slow on a busy machine", change: slow, observed: "starved", note: "were busy"},
		{name: "slow during a compaction", change: slow, observed: "busy", note: "were busy"},
		{name: "slow but improving", note: "still improving",
			change: func(_ *generated, op *history.Op) { op.Time += (end + time.Second - op.Time) / 50 }},
		{name: "slow with larger values", change: func(g *generated, op *history.Op) {
			slow(g, op)
			op.Value = encodeDetails(strings.Repeat("x", 1000))
		}},
		{name: "two elections follow the heal", elections: 2},
		{name: "elections die down", elections: 6, note: "6 elections"},
		{name: "elections go on", elections: 25, finding: "repeated elections"},
		{name: "elections on a busy machine", elections: 22, observed: "starved", note: "were busy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
			g.elect(0, "n1", 1)
			g.fault("pause", interval{From: healed / 2, To: healed}, history.Effect{Process: "paused"}, "n3")
			for i := range c.elections {
				g.elect(healed+time.Duration(i+1)*time.Second, fmt.Sprint("n", 1+i%3), i+2)
			}
			if c.observed != "" {
				g.see(end, c.observed, "n1", fmt.Sprintf(`{"for_ns":%d,"waited_ns":%d}`, end, end/2))
			}
			g.work(end, func(op *history.Op) {
				if c.change != nil && op.Time > healed {
					c.change(g, op)
				}
			})
			classes, notes := map[string]bool{}, []string{}
			v := Judge(t.Context(), g.input(), []Checker{Availability{}, degradation{}, stableLeader{}})
			for _, res := range v.Results {
				notes = append(notes, res.Notes...)
				for _, f := range res.Findings {
					classes[f.Class] = true
				}
			}
			if c.finding == "" && v.Validity != Valid || c.finding != "" && !classes[c.finding] {
				t.Errorf("got %v with %v, want the finding %q", v.Validity, classes, c.finding)
			}
			if got := strings.Join(notes, "\n"); !strings.Contains(got, c.note) ||
				c.note+c.finding == "" && got != "" {
				t.Errorf("got the notes %q, want %q", got, c.note)
			}
		})
	}
}

func TestConflictsAreServiceUnlessNobodyWins(t *testing.T) {
	const (
		postgres = "error 40001: a message in any language"
		mysql    = "Error 1213 (40001): Deadlock found when trying to get lock"
	)
	for _, c := range []struct {
		name, err, key string
		share          float64
		wait           time.Duration
		want           Validity
	}{
		{"most writes lose", postgres, "", 0.8, 0, Valid},
		{"most writes lose in MySQL", mysql, "", 0.8, 0, Valid},
		{"writes wait for deadlocks", "deadlock detected", "", 0.1, time.Second, Valid},
		{"a port is not a conflict", "dial 10.0.0.1:40001: refused", "", 0.8, 0, Invalid},
		{"all writes lose", postgres, "", 1, 0, Invalid},
		{"all writes of a key lose", postgres, "k1", 1, 0, Invalid},
	} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.fault("pause", interval{From: 2 * time.Second, To: 3 * time.Second}, history.Effect{}, "n3")
		g.work(40*time.Second, func(op *history.Op) {
			if op.F != "write" || op.Time < 3*time.Second || c.key != "" && op.Key != c.key {
				return
			}
			if op.Time += c.wait; g.rng.Float64() < c.share {
				op.Type, op.Error = history.Fail, c.err
			}
		})
		v := Judge(t.Context(), g.input(), []Checker{Availability{}, Recovery{}, degradation{}})
		if v.Validity != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, v.Validity, v.Reason, c.want)
		}
	}
}

func TestAFollowerThatCompletesAFewWritesIsNotDegraded(t *testing.T) {
	for leaderRate, want := range map[float64]Validity{1: Valid, 0.2: Invalid} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.fault("pause", interval{From: 2 * time.Second, To: 3 * time.Second}, history.Effect{}, "n3")
		g.work(27*time.Second, func(op *history.Op) {
			rates := map[string]float64{"n1": 1}
			if op.Time > 3*time.Second {
				rates = map[string]float64{"n1": 0.1, "n2": leaderRate}
			}
			if op.F == "write" && g.rng.Float64() >= rates[op.Node] {
				op.Type = history.Fail
			}
		})
		if res := (degradation{}).Check(t.Context(), g.input()); res.Validity != want {
			t.Errorf("rate %v: got %v (%s), want %v", leaderRate, res.Validity, res.Reason, want)
		}
	}
}

func TestASlowFollowerThatSlowsOtherNodesIsNoted(t *testing.T) {
	for slowNode, want := range map[string]int{"n3": 0, "n1": 1} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		active := interval{From: 2 * time.Second, To: 5 * time.Second}
		g.fault("cpu", active, history.Effect{Limited: true}, "n3")
		g.work(active.To, func(op *history.Op) {
			if op.Time > active.From && op.Node == slowNode {
				op.Time += time.Second / 5
			}
		})
		if notes := (degradation{}).Check(t.Context(), g.input()).Notes; len(notes) != want {
			t.Errorf("%s is slow: got the notes %q, want %d", slowNode, notes, want)
		}
	}
}

func TestNodesThatRefuseRequestsAfterTheHeal(t *testing.T) {
	const healed = 4 * time.Second
	for _, c := range []struct {
		name          string
		before, after map[string]float64 // the share of writes that each node refuses
		checker       Checker
		want          Validity
	}{
		{"shards move to other leaders", map[string]float64{"n1": 0.5, "n2": 0.5, "n3": 0.5},
			map[string]float64{"n1": 0.3, "n2": 0.3, "n3": 0.9}, degradation{}, Valid},
		{"a few early failures exempt nothing", map[string]float64{"n2": 0.1},
			map[string]float64{"n3": 1}, Recovery{}, Invalid},
	} {
		g, owed := &generated{rng: rand.New(rand.NewPCG(1, 1))}, map[string]float64{}
		g.fault("pause", interval{From: healed - time.Second, To: healed}, history.Effect{}, "n3")
		g.work(30*time.Second, func(op *history.Op) {
			shares := c.before
			if op.Time > healed {
				shares = c.after
			}
			if op.F != "write" {
				return
			}
			if owed[op.Node] += shares[op.Node]; owed[op.Node] >= 1 {
				op.Type = history.Fail
				owed[op.Node]--
			}
		})
		if res := c.checker.Check(t.Context(), g.input()); res.Validity != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, res.Validity, res.Reason, c.want)
		}
	}
}
