package compare

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/run/settings"
)

// stopping returns a run in which writes stop after faults that hit the target.
func stopping(target nemesis.Target, outage time.Duration) runtest.Run {
	return runtest.Run{Outage: func(s nemesis.Step) time.Duration {
		if s.Target == target {
			return outage
		}
		return 0
	}}
}

func TestFailoverIsComparedWithAndWithoutSearch(t *testing.T) {
	const s = time.Second
	taking := func(target nemesis.Target, onOld, onNew time.Duration) builds {
		return always(stopping(target, onOld), stopping(target, onNew))
	}
	for _, c := range []struct {
		why     string
		cluster func(*run.Spec)
		builds  builds
		want    int
		says    string
	}{
		{"the same", nil, taking(nemesis.Leader, s, s), exit.Valid, "failover: at most 0 % slower"},
		{"three times as long", nil, taking(nemesis.Leader, s, 3*s), exit.Invalid,
			"isolating the leader went from 1s to 3s"},
		{"a restart disturbs NEW", nil, taking(nemesis.Follower, 0, s), exit.Invalid,
			"restarting a node went from 50ms to 1s"},
		{"ordinary gaps differ", nil, taking(nemesis.Follower, s/100, s/25), exit.Valid, "no worse"},
		{"only NEW waits for the heal", nil, taking(nemesis.Leader, s, 30*s), exit.Invalid, "to 30s"},
		{"both wait for the heal", nil, taking(nemesis.Leader, 30*s, 30*s), exit.Unknown,
			"a build was down"},
		{"slow elections are declared", func(c *run.Spec) { c.Capabilities.ElectionTimeout = 20 * s },
			taking(nemesis.Leader, 30*s, 30*s), exit.Valid, "failover: at most 0 % slower"},
		{"faults miss", nil, always(runtest.Run{FaultsMissed: true}, showing()), exit.Unknown,
			"failover is undecided"},
		{"the leader is unknown", func(c *run.Spec) { c.Capabilities.Leaderless = true },
			taking("n2", s, 3*s), exit.Invalid, "killing each voter in turn went from 1s to 3s"},
		{"a primary that does not vote", func(c *run.Spec) {
			c.Capabilities.OnlyLeader = true
			c.Capabilities.Kinds = topology.Kinds[sut.NodeID]{
				{Name: "etcd", Nodes: []sut.NodeID{"n1", "n2", "n3"}, Votes: true},
				{Name: "db", Nodes: []sut.NodeID{"n4", "n5"}, Serves: true}}
		}, taking(nemesis.Primary, s, 3*s), exit.Invalid, "killing the primary went from 1s to 3s"},
		{"one node", func(c *run.Spec) { c.Config.Nodes = 1 }, taking("n1", s, 3*s), exit.Invalid,
			"Not compared: write outage after killing the leader: failover needs at least three nodes."},
		{"shards", func(c *run.Spec) { c.Capabilities.Sharded = true }, taking(nemesis.Leader, s, 3*s),
			exit.Valid, "other shards"},
		{"no faults", func(c *run.Spec) { c.Faults = nil }, taking(nemesis.Leader, s, 3*s), exit.Valid,
			"the fault kill is not selected"},
	} {
		sim := simulationOf(c.builds)
		sim.cluster = c.cluster
		for _, r := range []*comparison{sim.plain(t), sim.gate(t)} {
			if text := textOf(r); r.exitCode() != c.want || !strings.Contains(text, c.says) {
				t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.why, r.exitCode(), c.want, c.says, text)
			}
		}
	}
}

func TestClientsOfFailoverRunsKeepWritingToEveryNode(t *testing.T) {
	sim := simulationOf(nil)
	c := newGate(sim.env(), testBuilds(), sim.opts)
	sim.cluster = func(s *run.Spec) { s.Capabilities.ElectionTimeout = 2 * time.Second }
	c.planFailover(sim.specs(t))
	old := &c.sides[oldSide].cfg
	old.Concurrency, old.Load.Clients, old.Load.Lull = "1", "roaming", time.Second
	in := run.Plan{Config: c.sides[newSide].cfg, Schedule: c.failover.schedule}
	q, err := c.requestOn(oldSide, in)
	if cfg := q.Config; err != nil || cfg.Concurrency != "2n" || cfg.OpTimeout != time.Second/2 ||
		cfg.Load != (config.Load{Readers: config.ReadNone}) {
		t.Errorf("got %+v, %v; want 2n clients without pauses, and a timeout of 500ms", cfg, err)
	}
}

func TestBothBuildsGetTheSameLimits(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		why       string
		set, want [2]time.Duration
	}{
		{"slower elections earn NEW nothing", [2]time.Duration{}, [2]time.Duration{9 * s, 9 * s}},
		{"set for OLD", [2]time.Duration{3 * s, 0}, [2]time.Duration{3 * s, 3 * s}},
		{"set for NEW", [2]time.Duration{0, 30 * s}, [2]time.Duration{30 * s, 30 * s}},
		{"set for each", [2]time.Duration{3 * s, 30 * s}, [2]time.Duration{3 * s, 30 * s}},
	} {
		both, specs := gate{sides: testBuilds()}, [2]run.Spec{}
		for side, election := range []time.Duration{s, 20 * s} {
			if specs[side].Capabilities.ElectionTimeout = election; c.set[side] > 0 {
				both.sides[side].cfg.AvailabilityLimit = c.set[side]
			}
		}
		both.shareLimits(specs)
		for side, spec := range specs {
			_, limit := settings.Limits(&both.sides[side].cfg)
			if got := limit.For(spec.Capabilities.ElectionTimeout); got != c.want[side] {
				t.Errorf("%s: %s has %v, want %v", c.why, sideNames[side], got, c.want[side])
			}
		}
	}
}
