package check

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestOnlyAMissingStandbyExemptsAnOutage(t *testing.T) {
	const s = time.Second
	// n1 leads. The fault lasts from 20 s to 30 s, and the outage begins with it.
	for _, c := range []struct {
		name                      string
		node                      string
		standby                   time.Duration
		followerBack, elected, to time.Duration
		want                      string // the exemption, or "" for a finding
	}{
		{"the cluster was whole", "n1", 10 * s, 5 * s, 0, 30 * s, ""},
		{"a follower was just down", "n1", 10 * s, 15 * s, 0, 30 * s, "no standby"},
		{"the leader was just elected", "n1", 10 * s, 5 * s, 15 * s, 30 * s, "no standby"},
		{"the store needs no standby", "n1", 0, 15 * s, 0, 30 * s, ""},
		{"only followers were lost", "n2", 10 * s, 15 * s, 0, 30 * s, ""},
		{"the outage outlasts the heal", "n1", 10 * s, 15 * s, 0, 38 * s, ""},
	} {
		g, out := &generated{rng: rand.New(rand.NewPCG(1, 1))}, interval{From: 20 * s, To: c.to}
		if g.elect(0, "n1", 1); c.elected > 0 {
			g.elect(c.elected, "n1", 2)
		}
		paused := history.Effect{Process: "paused"}
		g.fault("pause", interval{From: s, To: c.followerBack}, paused, "n3")
		g.fault("pause", interval{From: 20 * s, To: 30 * s}, paused, c.node)
		g.work(40*s, func(op *history.Op) {
			if out.From <= op.Time && op.Time < out.To {
				op.Type, op.Error = history.Fail, "unavailable"
			}
		})
		in := g.input()
		in.History.Header.StandbyTime, in.Promises.StandbyTime = c.standby, c.standby
		if blamed, got := (outageCase{}).reported(t, in, out); blamed != (c.want == "") || got != c.want {
			t.Errorf("%s: blamed %t, exemption %q, want %q", c.name, blamed, got, c.want)
		}
		if c.name == "the cluster was whole" {
			in = &Input{History: in.History, Promises: in.Promises}
			in.History.Header.StandbySetup = 15 * s
			if _, got := (outageCase{}).reported(t, in, out); got != "no standby" {
				t.Errorf("after a slow boot: exemption %q, want no standby", got)
			}
		}
	}
}

func TestOnlyTheLossOfThePrimaryNeedsAStandby(t *testing.T) {
	const s = time.Second
	// n1 is the primary, and n4 leads the voters. The standby n3 was down just before the fault.
	for node, want := range map[string]string{"n1": "no standby", "n2": "", "n4": ""} {
		g, out := &generated{rng: rand.New(rand.NewPCG(1, 1))}, interval{From: 20 * s, To: 30 * s}
		g.elect(0, "n4", 1)
		g.see(0, "status", "n1", `{"access":"read-write"}`)
		paused := history.Effect{Process: "paused"}
		g.fault("pause", interval{From: s, To: 15 * s}, paused, "n3")
		g.fault("pause", out, paused, node)
		g.work(40*s, func(op *history.Op) {
			if op.Node != "n1" || out.From <= op.Time && op.Time < out.To {
				op.Type, op.Error = history.Fail, "read-only"
			}
		})
		in := g.input()
		h, voters := &in.History.Header, []string{"n4", "n5", "n6"}
		h.Kinds = history.Kinds{{Name: "etcd", Nodes: voters, Votes: true},
			{Name: "pg", Nodes: h.Nodes, Serves: true}}
		h.Nodes, h.Serves, h.StandbyTime = append(h.Nodes, voters...), OnlyLeader, 10*s
		in.Promises = PromisesOf(in.History)
		if blamed, got := (outageCase{}).reported(t, in, out); blamed != (want == "") || got != want {
			t.Errorf("%s is paused: blamed %t, exemption %q, want %q", node, blamed, got, want)
		}
	}
}
